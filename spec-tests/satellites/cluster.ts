import { silentLogger } from '../../core/base/logger.js';
import { CpgClient } from '../../core/client/cpg/client.js';
import { sodiumCipher } from '../../core/platform/sodium-cipher.js';
import { satelliteKey } from '../../core/satellites/link/keys.js';
import { Satellite } from '../../core/satellites/satellite/satellite.js';
import type { SatelliteOptions } from '../../core/satellites/satellite/satellite.js';
import type { LinkTimes } from '../../core/satellites/server/messages.js';
import { cpgPlugin } from '../../core/services/cpg/index.js';
import { SatelliteCpgEngine } from '../../core/services/satellites/cpg-engine.js';
import { SATELLITE_LINKS, satellitesPlugin } from '../../core/services/satellites/index.js';
import type { SatellitesEngine } from '../../core/services/satellites/index.js';
import type { SatelliteRecord } from '../../core/protocol/satellites.proto.js';
import { SimulatedCluster } from '../../core/sim/cluster.js';
import { Random } from '../../core/sim/random.js';
import { SimulatedLinks } from './simulated-links.js';
import { VirtualClock } from '../../core/sim/virtual-clock.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { EngineConnection } from '../support/engine-connection.js';
import { QUICK_RING } from '../sim/mutations/cluster-run.js';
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

/** Three ring nodes that take satellites, and satellites around them. */
export class SatelliteCluster {
  readonly cluster: SimulatedCluster;
  readonly satellites = new Map<number, ClusterSatellite>();
  private readonly random: Random;
  private runs = 0;
  /** The ring nodes take each other for Chorale's; if not, for Corosync's. */
  hasChoraleAlone = true;

  constructor(
    readonly nodes: readonly number[] = [1, 2, 3],
    seed = 1,
    times = TIMES,
  ) {
    this.random = new Random(seed, 'satellites');
    const votes = new Map(nodes.map((nodeId) => [nodeId, 1]));
    const rules = { master: MASTER, nodeIds: [[1000, 9999]] as const, refused: [], limit: 1000 };
    this.cluster = new SimulatedCluster({
      nodes,
      seed,
      parameters: QUICK_RING,
      plugins: (nodeId) => [
        ...quorumPlugins(nodeId, votes),
        cpgPlugin(),
        satellitesPlugin({
          counted: true,
          times: () => times,
          isChorale: () => this.hasChoraleAlone,
          clients: () => this.cluster.node(nodeId).clients,
          address: `${hostOf(nodeId)}:${PORT}`,
        }),
      ],
      capabilities: (nodeId) => ({
        [SATELLITE_LINKS]: (user) =>
          new SimulatedLinks(user, {
            streams: this.cluster.streams,
            cipher: sodiumCipher,
            nodeId,
            host: hostOf(nodeId),
            port: PORT,
            rules,
          }),
      }),
    });
  }

  async formed(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodes);
  }

  /** Starts a satellite; one that runs with this id dies without a word. `clockRate`: its milliseconds in one of virtual time. */
  satellite(nodeId: number, { clockRate = 1, ...options }: SatelliteTraits = {}): ClusterSatellite {
    this.satellites.get(nodeId)?.die();
    const { streams } = this.cluster;
    const words: { at: number; quorate: boolean; members: readonly number[] }[] = [];
    const log: string[] = [];
    const clock = new VirtualClock(streams.scheduler, clockRate);
    const cpg = new SatelliteCpgEngine({ nodeId, clock, logger: silentLogger });
    const connections: EngineConnection[] = [];
    const program = (pid = connections.length + 1): CpgClient => {
      const connection = new EngineConnection(cpg, cpg.requestRoom!, { id: connections.length + 1, pid });
      connections.push(connection);
      return new CpgClient(connection, { clock, pid });
    };
    const satellite = new Satellite({
      outgoing: cpg.outgoing,
      clock,
      cipher: sodiumCipher,
      streams: streams.of(hostOf(nodeId)),
      entropy: this.random.split(`${nodeId}`),
      log: { enabled: () => true, log: (severity, text) => log.push(`${severity} ${text}`) },
      nodeId,
      name: `machine-${nodeId}`,
      key: satelliteKey(sodiumCipher, MASTER, nodeId),
      run: () => ++this.runs,
      parents: () => this.nodes.map((parent) => ({ host: hostOf(parent), port: PORT })),
      listener: {
        cluster: (_ringId, members, _word, quorate) => words.push({ at: this.cluster.now, quorate, members }),
        keys: () => undefined,
        moved: () => undefined,
        ordered: (entries) => entries.forEach((entry) => cpg.apply(entry)),
        groups: () => cpg.groups,
        refused: (number, why) => cpg.messageRefused(number, why),
        restarted: (why) => cpg.restart(why),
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

  /** What a ring node knows of all satellites. */
  tableOf(nodeId: number): readonly SatelliteRecord[] {
    const engine = this.cluster.node(nodeId).host.service('satellites')!.engine as SatellitesEngine;
    return engine.dump() as SatelliteRecord[];
  }
}
