import { DEPLOYMENTS_SERVICE_ID, SHARED_SERVICE_ID } from '../../base/service-table.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import type { HostedService } from '../../host/hosted-service.js';
import { ValueType, type Icmap } from '../../services/cmap/index.js';

/** Updates `internal_configuration.service.*` and `runtime.services.*` as services are loaded and unloaded. */
export function publishServices(map: Icmap, host: PluginHost): void {
  const published = new Map<HostedService, () => void>();
  const refresh = (): void => {
    const loaded = new Set(host.services);
    for (const [service, remove] of published) if (!loaded.has(service) && published.delete(service)) remove();
    for (const service of loaded) if (!published.has(service)) published.set(service, publish(map, service));
  };
  host.onServicesChanged(refresh);
  refresh();
}

/** Returns the function that removes the service's keys. */
function publish(map: Icmap, service: HostedService): () => void {
  const { id, name, counters } = service;
  const own = id >= DEPLOYMENTS_SERVICE_ID;
  const configuration = `internal_configuration.service.${id === SHARED_SERVICE_ID ? `${id}.${name}` : id}`;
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
  return () => {
    for (const key of [`${configuration}.name`, `${configuration}.ver`, `${runtime}.service_id`]) map.delete(key);
    for (const key of supplied) map.withdraw(key);
  };
}
