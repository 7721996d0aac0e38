import type { Machine } from '../../base/machine.js';
import { typeOfKey } from '../../base/directives/cmap-keys.js';
import { runtimeEntries } from '../config/entries.js';
import type { ClusterConfig, CmapEntry } from '../config/model.js';
import { providerChecksVersion } from '../config/quorum.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { StatisticsMap, cmapPlugin, requireTypes, setEntries, type ClearableKind } from '../../services/cmap/index.js';
import { publishClients } from '../cmap/client-keys.js';
import { LinkKeys } from '../cmap/link-keys.js';
import { PauseKeys } from '../cmap/pause-keys.js';
import { publishRingStatistics } from '../cmap/ring-keys.js';
import { publishServices } from '../cmap/service-keys.js';
import { publishTriggers } from '../cmap/trigger-keys.js';
import { trackTunables } from '../cmap/tunable-keys.js';
import { storedLinks, storedMachine, type LinkReadings } from '../machine/machine-store.js';
import { NetworkView } from '../network-view.js';
import { definePurePart } from './part.js';
import { recorderPart } from './recorder.js';
import { actionsPart } from './services.js';

/** The cmap service, with the keys that the daemon itself fills: the values in use, its services, and all statistics. */
export const cmapPart = definePurePart('cmap', {
  uses: { actions: actionsPart, recorder: recorderPart },
  create: (daemon, { actions: { actions }, recorder: { clock } }) => {
    const { map, log } = daemon;
    // Both read through the node's store, which exists once the service is created.
    let machine: Machine;
    let links: LinkReadings;
    const statistics = new StatisticsMap(clock, (kind) => {
      for (const [name, reset] of Object.entries(resets)) if (kind === 'all' || kind === name) reset();
    });
    const knet = new LinkKeys(statistics, () => links);
    const schedmiss = new PauseKeys(statistics);
    const resets: Partial<Record<ClearableKind, () => void>> = {
      knet: () => knet.clear(),
      schedmiss: () => schedmiss.clear(),
    };
    const network = new NetworkView(daemon, () => links);
    knet.publish(daemon.config);
    requireTypes(map, typeOfKey);
    return {
      network,
      /** @param isRemote the map describes the parent's ring, not this node's own */
      service: (isRemote: boolean): Plugin =>
        cmapPlugin({
          map,
          statistics,
          entries: daemon.config.entries,
          addressOf: (nodeId) => network.textOf(nodeId),
          isRemote,
          providerChecksVersion: providerChecksVersion(daemon.config.quorum),
          daemonUid: () => machine.userId(),
          begin: ({ store, clock }) => {
            machine = storedMachine(store);
            links = storedLinks(store);
            schedmiss.start({
              clock,
              log,
              epochMs: () => machine.epochMs(),
              tokenMs: () => daemon.config.totem.tokenMs,
            });
          },
          shutdown: (reason) => actions.shutdown(0, reason),
        }),
      /** Publishes the ring parameters and links that are in use. */
      publishRing: (config: ClusterConfig): void => {
        setEntries(map, [...runtimeEntries(config), ...portEntries(config)]);
        knet.publish(config);
      },
      attach: (node) => {
        publishServices(map, node.host);
        resets.totem = publishRingStatistics(statistics, node, clock);
        resets.ipc = publishClients(statistics, node, (pid) => machine.processName(pid));
        publishTriggers(map, actions);
        trackTunables(daemon, (next) => {
          actions.retune(next);
          setEntries(map, runtimeEntries(next));
        });
      },
    };
  },
});

/** The port of each knet link, as Corosync 3.1.10 shows it. */
function portEntries({ totem }: ClusterConfig): CmapEntry[] {
  if (totem.transport !== 'knet') return [];
  return (totem.links ?? []).map(({ link, mcastPort }) => ({
    path: `runtime.config.totem.interface.${link}.mcastport`,
    type: 'u16',
    value: mcastPort,
  }));
}
