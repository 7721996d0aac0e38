import type { Clock } from '../base/clock.js';
import type { ClusterConfig } from '../config/model.js';
import type { LoadRequest } from '../host/plugin-instance.js';
import type { Logger } from '../base/logger.js';
import type { Machine } from '../base/machine.js';
import type { ChoraleNode } from '../node/node.js';
import type { Plugin } from '../host/plugin.js';
import { cfgPlugin } from '../services/cfg/index.js';
import type { CfgEffects } from '../services/cfg/index.js';
import { CLUSTER_MAP_SERVICE_ID, clusterMapPlugin } from '../services/clustermap/index.js';
import { cmapPlugin } from '../services/cmap/index.js';
import type { Icmap } from '../services/cmap/index.js';
import { cpgPlugin } from '../services/cpg/index.js';
import type { ZeroCopyMemory } from '../services/cpg/index.js';
import { evsPlugin } from '../services/evs/index.js';
import { monPlugin } from '../services/mon/index.js';
import { ploadPlugin } from '../services/pload/index.js';
import { quorumPlugin } from '../services/quorum/index.js';
import { Tunnel, satelliteCpgPlugin, satellitePlugin, satellitesPlugin } from '../services/satellites/index.js';
import { tuningPlugin } from '../services/tuning/index.js';
import type { TuningEngine } from '../services/tuning/index.js';
import { votequorumObserverPlugin, votequorumPlugin } from '../services/votequorum/index.js';
import { wdPlugin } from '../services/wd/index.js';
import type { LinkTimes } from '../satellites/server/messages.js';
import { DaemonKeys } from './keys/daemon-keys.js';
import type { RingEffects } from './keys/daemon-keys.js';
import type { Triggers } from './keys/trigger-keys.js';
import { StoredLinks, StoredMachine } from './machine/machine-store.js';
import { NetworkView } from './network-view.js';
import { satelliteOutside } from './satellites/outside.js';
import { ParentNetwork } from './satellites/parent-network.js';

/** The exit code of a daemon that a load has ended; the number is Corosync's. */
const PLOAD_DONE = 99;

/** The daemon, as far as its services reach into it. */
export interface CoreSurroundings {
  readonly clock: Clock;
  readonly map: Icmap;
  readonly log: Logger;
  readonly effects: CfgEffects & Triggers & RingEffects;
  /** Other people's services that the node starts with. */
  readonly others: readonly Plugin['service'][];
  /** Missing with a flight recorder, which cannot have what clients write to shared memory. */
  readonly zeroCopy?: ZeroCopyMemory;
  /** The configuration in use; another one after a reload. */
  config(): ClusterConfig;
  isMember(nodeId: number): boolean;
  /** Whether this node's address is on an interface that is up. */
  isInterfaceUp(): boolean;
}

/** The services every node has, loaded like any other plugin, and the keys that the daemon fills. */
export class CoreServices {
  readonly requests: readonly LoadRequest[];
  /** On a satellite: the services of its parent. */
  private readonly tunnel = new Tunnel();
  private readonly keys: DaemonKeys;
  private readonly network: NetworkView;
  private machine: Machine | undefined;
  private links: StoredLinks | undefined;
  private node: ChoraleNode | undefined;

  constructor(private readonly surroundings: CoreSurroundings) {
    const { clock, map, log, effects } = surroundings;
    const config = (): ClusterConfig => surroundings.config();
    const links = (): StoredLinks => this.links!;
    this.keys = new DaemonKeys({ clock, machine: () => this.machine!, links, map, log, config, effects });
    this.network = new NetworkView({
      config,
      links,
      isMember: (nodeId) => surroundings.isMember(nodeId),
      isInterfaceUp: () => surroundings.isInterfaceUp(),
    });
    const isSatellite = config().satellite !== undefined;
    this.requests = (isSatellite ? this.satellitePlugins() : this.plugins()).map((plugin) => ({ plugin }));
  }

  /** The node is made and not started. */
  attach(node: ChoraleNode): void {
    this.node = node;
    if (this.surroundings.config().satellite !== undefined) {
      for (const service of this.tunnel.services) node.hub.register(service);
    }
    this.keys.attach(node);
  }

  /** Another configuration is in use. */
  reconfigured(config: ClusterConfig): void {
    this.keys.reconfigured(config);
  }

  /** The map of a ring node, or of a satellite, whose ring is another one than its own. */
  private mapPlugin(isElsewhere: boolean): Plugin {
    const { surroundings, keys } = this;
    return cmapPlugin({
      map: surroundings.map,
      statistics: keys.statistics,
      entries: surroundings.config().entries,
      addressOf: (nodeId) => this.network.textOf(nodeId),
      isElsewhere,
      begin: ({ store, clock }) => {
        this.machine = new StoredMachine(store);
        this.links = new StoredLinks(store);
        keys.watchPauses(clock);
      },
      shutdown: (reason) => surroundings.effects.shutdown(0, reason),
    });
  }

  /** What a satellite has: all of it shows the ring's as its parent tells, or is about the machine. */
  private satellitePlugins(): Plugin[] {
    const { map, effects, config } = this.surroundings;
    return [
      this.mapPlugin(true),
      cfgPlugin(effects, new ParentNetwork(map)),
      satelliteCpgPlugin(),
      quorumPlugin(true, true),
      votequorumObserverPlugin(),
      monPlugin(),
      wdPlugin(),
      satellitePlugin(
        satelliteOutside(() => config()),
        this.tunnel,
      ),
    ];
  }

  private plugins(): Plugin[] {
    const { surroundings } = this;
    const { effects } = surroundings;
    const { quorum, satellites } = surroundings.config();
    const counted = quorum.provider === 'corosync_votequorum';
    return [
      this.mapPlugin(false),
      cfgPlugin(effects, this.network),
      cpgPlugin(surroundings.zeroCopy),
      quorumPlugin(quorum.provider !== 'none'),
      ...(counted ? [votequorumPlugin()] : []),
      ploadPlugin(undefined, (result) => {
        surroundings.log.log('notice', result);
        effects.shutdown(PLOAD_DONE, 'the load is over, which ends every daemon that took part in it');
      }),
      monPlugin(),
      wdPlugin(),
      evsPlugin(),
      tuningPlugin(() => this.node!),
      ...this.clusterMap(),
      ...(satellites === undefined
        ? []
        : [
            satellitesPlugin({
              counted,
              times: () => linkTimesOf(surroundings.config()),
              isChorale: (member) => this.tuning.hasSpoken(member),
              clients: () => this.node!.clients,
              address: `${satellites.host}:${satellites.port}`,
            }),
          ]),
    ];
  }

  private get tuning(): TuningEngine {
    return this.node!.host.service('tuning')!.engine as TuningEngine;
  }

  /** Recordings of nodes that had none do not name the setting. */
  private clusterMap(): Plugin[] {
    const { config, log, others } = this.surroundings;
    const { system, quorum, totem } = config();
    if (!system.clusterMap) return [];
    const other = others.find(({ id }) => id === CLUSTER_MAP_SERVICE_ID);
    if (other !== undefined) {
      const text = `service ${other.name} has id ${other.id}, by which nodes share cmap's keys under "cluster."`;
      log.log('warning', `${text}: these are this node's own now. Give it another id, or say system.cluster_map: no`);
      return [];
    }
    const listedNodes = (): number => (quorum.provider === 'none' ? config().nodes.length : 0);
    let read: ClusterConfig['entries'] = [];
    let own = new Set<string>();
    const isConfigured = (key: string): boolean => {
      const { entries } = config();
      if (entries !== read)
        own = new Set(entries.map(({ path }) => path).filter((path) => path.startsWith('cluster.')));
      read = entries;
      return own.has(key);
    };
    return [clusterMapPlugin({ clusterName: totem.clusterName, listedNodes, isConfigured })];
  }
}

/** The times of satellites' links. A reload that takes the section away waits for the next start. */
function linkTimesOf({ totem: { tokenMs }, satellites }: ClusterConfig): LinkTimes {
  const { beatMs, leaseMs, goneMs } = satellites!;
  return { tokenMs, beatMs, leaseMs, goneMs };
}
