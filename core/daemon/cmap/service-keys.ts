import type { PluginHost } from '../../host/plugin-host.js';
import type { HostedService } from '../../host/hosted-service.js';
import { FIRST_OWN_SERVICE_ID } from '../../host/service-engine.js';
import { ValueType } from '../../services/cmap/index.js';
import type { Icmap } from '../../services/cmap/index.js';

/** The cmap keys of one service. */
interface Published {
  readonly service: HostedService;
  /** Keys stored in the map. */
  readonly set: readonly string[];
  /** Keys computed on each read. */
  readonly supplied: readonly string[];
}

/** Updates `internal_configuration.service.*` and `runtime.services.*` as services are loaded and unloaded. */
export function publishServices(map: Icmap, host: PluginHost): void {
  let published: Published[] = [];
  const refresh = (): void => {
    const services = host.services;
    for (const gone of published.filter(({ service }) => !services.includes(service))) unpublish(map, gone);
    const kept = published.filter(({ service }) => services.includes(service));
    const added = services.filter((service) => !kept.some((one) => one.service === service));
    published = [...kept, ...added.map((service) => publish(map, service))];
  };
  host.onServicesChanged(refresh);
  refresh();
}

function publish(map: Icmap, service: HostedService): Published {
  const { id, name, counters } = service;
  const own = id >= FIRST_OWN_SERVICE_ID;
  const configuration = `internal_configuration.service.${id}`;
  const runtime = `runtime.services.${name}`;
  map.setString(`${configuration}.name`, own ? name : `corosync_${name}`);
  map.setNumber(`${configuration}.ver`, ValueType.U32, own ? service.engine.version : 0);
  map.setNumber(`${runtime}.service_id`, ValueType.U16, id);
  const supplied: string[] = [];
  for (let fn = 0; fn < service.functions; fn++) {
    for (const direction of ['rx', 'tx'] as const) {
      const key = `${runtime}.${fn}.${direction}`;
      map.supply(key, ValueType.U64, () => counters[direction][fn]!);
      supplied.push(key);
    }
  }
  return { service, set: [`${configuration}.name`, `${configuration}.ver`, `${runtime}.service_id`], supplied };
}

function unpublish(map: Icmap, { set, supplied }: Published): void {
  for (const key of set) map.delete(key);
  for (const key of supplied) map.withdraw(key);
}
