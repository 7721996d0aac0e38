import { join, resolve } from 'node:path';
import type { Condition } from '../../base/conditions.js';
import { attempt } from '../../base/errors.js';
import { diskDirectoryOf, snapshotDirectoryOf } from '../../base/service-disk.js';
import { SERVICE_IDS, USER_SERVICE_IDS } from '../../base/service-table.js';
import type { HostedService } from '../../host/hosted-service.js';
import { leftStateWarning } from '../../host/sync/name-warnings.js';
import { readdir } from '../../platform/file-system.js';
import { conditionFields, conditionsIn } from '../../client/protocol/condition-views.js';
import { StoredFiles } from '../machine/machine-store.js';
import { STORED_STATES, provide } from '../../host/contract/capabilities.js';
import { machinePart } from './machine.js';
import { definePart, definePurePart, type Part } from './part.js';

/** The interval at which a warning is checked against the directory. */
const RECHECK_MS = 1000;

/** The capability `storedStates`. It reads through the store, so that a recording has the list. */
export const storedStatesPart = definePurePart('stored states', {
  create: (daemon): Part => ({
    capabilities: provide(STORED_STATES, ({ store }) => ({
      list: () => {
        const stateDir = resolve(daemon.config.system.stateDir);
        const { nodeId } = daemon.config.localNode;
        const files = new StoredFiles(store);
        const names = files.list(stateDir);
        // The directory of a running node is never empty, so that means an error.
        if (names.length === 0) return undefined;
        const ending = (suffix: string) =>
          names
            .filter((name) => name.endsWith(suffix))
            .map((name) => ({ service: name.slice(0, -suffix.length), path: join(stateDir, name) }));
        // The directory of a snapshot outlasts its file.
        const snapshots = ending(snapshotDirectoryOf('', nodeId)).filter(({ path }) => files.list(path).length > 0);
        return [
          ...ending(diskDirectoryOf('', nodeId)),
          ...snapshots.map((snapshot) => ({ ...snapshot, isSnapshot: true as const })),
        ];
      },
    })),
  }),
});

/**
 * Warns of a durable state that another service has left behind under the id of a loaded one. States are stored by name, so none
 * passes to another service, and one that was renamed without its files starts empty.
 */
export const storedServicesPart = definePart('stored services', {
  uses: { machine: machinePart },
  create: (daemon, { machine }): Part => {
    const [{ stateDir }, { nodeId }] = [daemon.config.system, daemon.config.localNode];
    const store = machine.bindings!.store!;
    const key = `service_ids_${nodeId}`;
    const suffix = diskDirectoryOf('', nodeId);
    // The record serves only this warning, so a damaged one is replaced.
    const ids = new Map<string, unknown>(
      attempt(() => Object.entries(JSON.parse(new TextDecoder().decode(store.load(key))) as object)),
    );
    let stored: string[] = [];
    let timer: NodeJS.Timeout | undefined;
    let isStopped = false;

    const durable = (): HostedService[] =>
      daemon.node.host.services.filter(
        ({ id, durability }) => durability !== undefined && id >= USER_SERVICE_IDS.first,
      );

    /** A backup records no id. Such a state is named while the service has none of its own. */
    const predecessorsOf = ({ id, durability }: HostedService): string[] =>
      stored
        .filter((name) => daemon.node.host.service(name) === undefined && !Object.hasOwn(SERVICE_IDS, name))
        .filter((name) => (ids.has(name) ? ids.get(name) === id : !durability!.status.isUsed));

    const warningsOf = (service: HostedService): Condition[] =>
      predecessorsOf(service).map((name) =>
        leftStateWarning(service, name, ids.has(name), join(stateDir, name + suffix)),
      );

    const check = async (): Promise<void> => {
      const services = durable();
      if (services.length === 0) return;
      if (services.some(({ id, name }) => ids.get(name) !== id)) {
        for (const { id, name } of services) ids.set(name, id);
        store.save(key, Buffer.from(`${JSON.stringify(Object.fromEntries(ids))}\n`));
      }
      const names = await readdir(stateDir).catch(() => undefined);
      stored = names?.flatMap((name) => (name.endsWith(suffix) ? name.slice(0, -suffix.length) : [])) ?? stored;
      if (names === undefined || durable().some((service) => predecessorsOf(service).length > 0)) checkIn(RECHECK_MS);
    };

    const checkIn = (ms: number): void => {
      clearTimeout(timer);
      if (!isStopped) timer = setTimeout(() => void check(), ms).unref();
    };

    return {
      start: () => {
        daemon.node.host.onServicesChanged(() => checkIn(0));
        checkIn(0);
      },
      extendOverview: (overview) => {
        const plugins = [...overview.plugins];
        for (const service of durable()) {
          const warnings = warningsOf(service);
          if (warnings.length === 0) continue;
          const at = plugins.findIndex((view) => view.service === service.name);
          if (at < 0) plugins.push({ service: service.name, fields: [], commands: [], ...conditionFields(warnings) });
          else plugins[at] = { ...plugins[at]!, ...conditionFields([...warnings, ...conditionsIn(plugins[at]!)]) };
        }
        return { ...overview, plugins };
      },
      stop: () => {
        isStopped = true;
        clearTimeout(timer);
      },
    };
  },
});
