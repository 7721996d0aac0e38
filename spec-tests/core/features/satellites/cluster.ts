import type { Logger } from '../../../../core/base/logger.js';
import { satelliteKey } from '../../../../core/base/satellite-keys.js';
import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import { provide, type Capabilities } from '../../../../core/host/contract/capabilities.js';
import type { ClientGate } from '../../../../core/host/contract/client-transport.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import { sodiumCipher } from '../../../../core/platform/sodium-cipher.js';
import { Satellite, type SatelliteOptions } from '../../../../core/features/satellites/satellite/satellite.js';
import type { LinkTimes } from '../../../../core/features/satellites/server/messages.js';
import { cpgPlugin } from '../../../../core/services/cpg/index.js';
import { SatelliteCpgEngine } from '../../../../core/features/satellites/engine/cpg-engine.js';
import {
  SATELLITE_LINKS,
  satellitesPlugin,
  type SatellitesEngine,
} from '../../../../core/features/satellites/engine/index.js';
import type { SatelliteRecord } from '../../../../core/features/satellites/protocol/satellites.proto.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { SimulatedLinks } from './simulated-links.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import type { VirtualStreams } from '../../../../core/sdk/testing/virtual-streams.js';
import { quorumPlugins } from '../../../plugins/ais/quorum-plugins.js';
import { EngineConnection } from '../../../support/engine-connection.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { MASTER, PORT, hostOf } from './world.js';

/** What follows from the token timeout of QUICK_RING. */
export const TIMES: LinkTimes = { tokenMs: 1000, beatMs: 1000, leaseMs: 3000, goneMs: 4500 };

export interface ClusterSatellite {
  readonly satellite: Satellite;
  readonly words: { readonly at: number; readonly quorate: boolean; readonly members: readonly number[] }[];
  readonly log: string[];
  readonly cpg: SatelliteCpgEngine;
  /** A program on it, in no group yet. `pid`: missing, they are counted. */
  program(pid?: number): CpgClient;
  die(): void;
}

interface SatelliteTraits extends Partial<SatelliteOptions> {
  readonly clockRate?: number;
}

/** Satellites around the nodes of one ring, and what those nodes need to be parents. */
export abstract class Satellites {
  readonly satellites = new Map<number, ClusterSatellite>();
  /** The ring nodes take each other for Chorale's; if not, for Corosync's. */
  hasChoraleAlone = true;
  protected abstract readonly streams: VirtualStreams;
  /** See `ServerRules`. */
  protected readonly tail: number = 64 << 20;
  protected readonly hasEvs: boolean = false;
  private readonly random: Random;
  private runs = 0;

  constructor(
    readonly nodes: readonly number[],
    seed: number,
    private readonly times: LinkTimes,
  ) {
    this.random = new Random(seed, 'satellites');
  }

  protected pluginsOf(nodeId: number, clients: () => ClientGate): Plugin[] {
    return [
      ...quorumPlugins(nodeId, new Map(this.nodes.map((member) => [member, 1]))),
      cpgPlugin(),
      satellitesPlugin({
        counted: true,
        hasEvs: this.hasEvs,
        times: () => this.times,
        isChorale: () => this.hasChoraleAlone,
        clients,
        address: `${hostOf(nodeId)}:${PORT}`,
      }),
    ];
  }

  protected capabilitiesOf(nodeId: number): Capabilities {
    const rules = { master: MASTER, nodeIds: [[1000, 9999]] as const, refused: [], limit: 1000, tail: this.tail };
    const options = { cipher: sodiumCipher, nodeId, host: hostOf(nodeId), port: PORT, rules };
    return provide(SATELLITE_LINKS, (user) => new SimulatedLinks(user, { streams: this.streams, ...options }));
  }

  /** Starts a satellite; one that runs with this id dies without a word. `clockRate`: its milliseconds in one of virtual time. */
  satellite(nodeId: number, { clockRate = 1, ...options }: SatelliteTraits = {}): ClusterSatellite {
    this.satellites.get(nodeId)?.die();
    const { streams } = this;
    const words: { at: number; quorate: boolean; members: readonly number[] }[] = [];
    const log: string[] = [];
    const clock = new VirtualClock(streams.scheduler, clockRate);
    const logger: Logger = { enabled: () => true, log: (severity, text) => log.push(`${severity} ${text}`) };
    const cpg = new SatelliteCpgEngine({ nodeId, clock, logger });
    const connections: EngineConnection[] = [];
    const program = (pid = connections.length + 1): CpgClient => {
      const connection = new EngineConnection(cpg, cpg.requestRoom!, { id: connections.length + 1, pid });
      connections.push(connection);
      return new CpgClient(connection, { clock, pid });
    };
    const satellite = new Satellite({
      cpg,
      clock,
      cipher: sodiumCipher,
      streams: streams.of(hostOf(nodeId)),
      entropy: this.random.split(`${nodeId}`),
      log: logger,
      nodeId,
      name: `machine-${nodeId}`,
      key: satelliteKey(sodiumCipher, MASTER, nodeId),
      run: () => ++this.runs,
      parents: () => this.nodes.map((parent) => ({ host: hostOf(parent), port: PORT })),
      listener: {
        cluster: (_ringId, members, _word, quorate) => words.push({ at: streams.scheduler.now, quorate, members }),
        keys: () => undefined,
        moved: () => undefined,
      },
      ...options,
    });
    cpg.ask = (...question) => satellite.ask(...question);
    satellite.start();
    const die = (): void => {
      clock.close();
      streams.crash(hostOf(nodeId));
      satellite.stop();
      this.satellites.delete(nodeId);
    };
    const made = { satellite, words, log, cpg, program, die };
    this.satellites.set(nodeId, made);
    return made;
  }
}

/** Three ring nodes that take satellites, and satellites around them. */
export class SatelliteCluster extends Satellites {
  readonly cluster: SimulatedCluster;
  protected readonly streams: VirtualStreams;

  constructor(nodes: readonly number[] = [1, 2, 3], seed = 1, times = TIMES, tokenOnDemand = true) {
    super(nodes, seed, times);
    this.cluster = new MinimalCluster({
      nodes,
      seed,
      parameters: { ...QUICK_RING, tokenOnDemand },
      plugins: (nodeId) => this.pluginsOf(nodeId, () => this.cluster.node(nodeId).hub),
      capabilities: (nodeId) => this.capabilitiesOf(nodeId),
    });
    this.streams = this.cluster.streams;
  }

  async formed(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodes);
  }

  /** What a ring node knows of all satellites. */
  tableOf(nodeId: number): readonly SatelliteRecord[] {
    const engine = this.cluster.node(nodeId).host.service('satellites')!.engine as SatellitesEngine;
    return engine.dump() as SatelliteRecord[];
  }
}
