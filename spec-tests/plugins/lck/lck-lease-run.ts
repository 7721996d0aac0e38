import { setImmediate } from 'node:timers/promises';
import { B_01_01, DispatchFlags, SA_TIME_END, type LibraryBindings, type Plugin } from 'chorale/sdk';
import type { ServiceConnection } from '../../../core/client/protocol/service-connection.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import type { VirtualClock } from '../../../core/sdk/testing/virtual-clock.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import lckPlugin, { LockMode, ResourceOpenFlags, type Lck } from '../../../plugins/lck/index.js';
import { libraries } from '../ais/libraries.js';
import { quorumPlugins, withRequireQuorum } from '../ais/quorum-plugins.js';
import { SatelliteProgram } from '../../core/features/coordination/satellite-program.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const TOLD = 'lck: a holder is told before the next one starts';
const KEEPS = 'lck: a holder keeps its lock while its node is a member';
const PASSES = 'lck: a lost lock passes on';

export const EPISODES = [
  'its daemon is stopped',
  'its daemon is stopped, and resumes',
  'its daemon is stopped while the program is busy',
  'its daemon is stopped after others have joined',
  'its satellite link is cut',
  'its parent is stopped',
  'its parent leaves behind a cut link',
  'its daemon pauses',
  'the only daemon is stopped',
  'other nodes fail',
  'it is busy',
  'its node is cut off',
  'another node fails',
] as const;
type Episode = (typeof EPISODES)[number];

/** The episodes that need a certain `ais.require_quorum`. */
const SETTINGS: Partial<Record<Episode, string>> = {
  'its daemon is stopped after others have joined': 'no',
  'the only daemon is stopped': 'no',
  'other nodes fail': 'no',
  'its node is cut off': 'yes',
  'another node fails': 'yes',
};

/** One fault befalls the holder of an exclusive lock while another program waits for it. */
export function runLckLease(seed: number, episode = EPISODES[seed % EPISODES.length]!): Promise<ServiceRunResult> {
  return new LeaseRun(seed, episode).play(PASSES);
}

/** A program that requests the lock, and what it knows. */
class Contender {
  grantedAt = Infinity;
  toldAt = Infinity;
  lck!: Lck;
  private connection: ServiceConnection | undefined;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly program: LibraryBindings,
  ) {}

  async request(): Promise<void> {
    const { cluster, program } = this;
    const connect = async (service: string) => (this.connection = await program.connect(service));
    this.lck = await cluster.settled(libraries.lck({ ...program, connect }).initialize({}, B_01_01));
    const resource = await cluster.settled(this.lck.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END));
    resource.lock(LockMode.EX, 0, 0n, SA_TIME_END).then(
      () => (this.grantedAt = cluster.now),
      () => (this.toldAt = cluster.now),
    );
    await cluster.run(100);
  }

  /** Dispatches whenever the selection object is readable. */
  async listen(): Promise<void> {
    try {
      while (await this.lck.selectionObjectGet().ready()) await this.lck.dispatch(DispatchFlags.ALL);
    } catch {
      this.toldAt = this.cluster.now;
    }
  }

  /** Blocks the event loop until the result is called. A C program only has to make no call. */
  block(): () => void {
    if (libraries.language === 'C') return () => undefined;
    const clock = this.program.clock as VirtualClock;
    clock.pause();
    this.connection!.pauseEvents();
    return () => {
      clock.resume();
      this.connection!.resumeEvents();
    };
  }
}

class LeaseRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3, 4, 5];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly parameters: typeof DEFAULT_RING_PARAMETERS;
  /** The silence after which a node is replaced. */
  private readonly timeoutMs: number;

  constructor(
    seed: number,
    private readonly episode: Episode,
  ) {
    super();
    this.random = new Random(seed, episode);
    // With `host_timeout`, pauses and double faults are meant to cost locks.
    const mayHaveLeases = !['its daemon pauses', 'other nodes fail', 'it is busy'].includes(episode);
    const parameters = (this.parameters = this.random.pick<typeof DEFAULT_RING_PARAMETERS>([
      DEFAULT_RING_PARAMETERS,
      { ...QUICK_RING, tokenOnDemand: true },
      ...(mayHaveLeases ? [{ ...QUICK_RING, hostTimeoutMs: 400 }] : []),
    ]));
    this.timeoutMs = parameters.hostTimeoutMs ?? parameters.tokenMs + parameters.consensusMs;
    const votes = new Map(this.nodeIds.map((node) => [node, 1]));
    const setting = SETTINGS[episode] ?? this.random.pick(['yes', undefined]);
    const plugins = (node: number): Plugin[] => [
      ...quorumPlugins(node, votes),
      withRequireQuorum(lckPlugin, () => setting),
    ];
    this.cluster = new MinimalCluster({ nodes: this.nodeIds, seed, parameters, plugins });
  }

  protected async go(): Promise<void> {
    const { cluster, random, episode, timeoutMs } = this;
    const [node, other, third, fourth] = random.shuffled(this.nodeIds) as [number, number, number, number];
    const staysAlone = episode === 'the only daemon is stopped';
    await this.start(staysAlone || episode.endsWith('joined') ? [node] : this.nodeIds);
    const satellite = /satellite|parent/.test(episode) ? new SatelliteProgram(cluster, node) : undefined;
    const holder = new Contender(cluster, satellite ?? cluster.program(node));
    await holder.request();
    await cluster.until(() => holder.grantedAt < Infinity, 'the first grant');
    if (!staysAlone) await this.start(this.nodeIds);
    const next = new Contender(cluster, cluster.program(staysAlone ? node : other));
    await next.request();
    if (!episode.endsWith('busy')) void holder.listen();
    await cluster.run(random.below(2 * timeoutMs));
    /** As the manual says: a lease, its grace period and a margin. */
    const failoverMs = satellite ? Math.max(6500, 1.4 * timeoutMs + 1500) + 400 : 1.4 * timeoutMs + 1500;
    const passesOn = () => cluster.until(() => next.grantedAt < Infinity, 'the next grant', failoverMs);
    switch (episode) {
      case 'its daemon is stopped':
      case 'its daemon is stopped after others have joined':
      case 'its parent is stopped':
        cluster.pause(node);
        await passesOn();
        break;
      case 'its daemon is stopped, and resumes':
        await this.pause(node, timeoutMs + random.below(timeoutMs));
        await cluster.run(3 * failoverMs);
        if (holder.toldAt < Infinity) await passesOn();
        break;
      case 'its daemon is stopped while the program is busy': {
        const unblock = holder.block();
        cluster.pause(node);
        await passesOn();
        unblock();
        void holder.listen();
        // A C program's grace period begins with its dispatch, which has to precede the next event of the simulation.
        await setImmediate();
        await cluster.run(510);
        if (holder.toldAt === Infinity) this.violate(TOLD, 'a busy holder is not told when it looks');
        return;
      }
      case 'its satellite link is cut':
        satellite!.cut().atParent();
        await passesOn();
        break;
      case 'its parent leaves behind a cut link':
        satellite!.cut();
        await cluster.leave(node);
        await passesOn();
        break;
      case 'its node is cut off':
        this.part([node]);
        await passesOn();
        break;
      case 'another node fails':
        cluster.pause(third);
        return this.expectKept(holder, next);
      case 'its daemon pauses':
        await this.pause(node, timeoutMs - this.parameters.tokenMs / 4);
        return this.expectKept(holder, next);
      case 'the only daemon is stopped':
        await this.pause(node, 60_000);
        return this.expectKept(holder, next);
      case 'other nodes fail':
        cluster.pause(third);
        await cluster.run(timeoutMs - this.parameters.tokenMs / 2);
        cluster.pause(fourth);
        return this.expectKept(holder, next);
      case 'it is busy': {
        const unblock = holder.block();
        await cluster.run(40 * timeoutMs);
        // The program returns just when its daemon pauses.
        const pause = this.pause(node, timeoutMs / 2.5);
        unblock();
        void holder.listen();
        await pause;
        return this.expectKept(holder, next);
      }
    }
    if (next.grantedAt < Infinity && next.grantedAt <= holder.toldAt)
      this.violate(TOLD, `${episode}: the next started at ${next.grantedAt}, the first was told at ${holder.toldAt}`);
  }

  private start(nodes: number[]): Promise<void> {
    this.cluster.start(...nodes);
    return this.cluster.formed(...nodes);
  }

  private async pause(node: number, milliseconds: number): Promise<void> {
    this.cluster.pause(node);
    await this.cluster.run(milliseconds);
    this.cluster.resume(node);
  }

  private async expectKept(holder: Contender, next: Contender): Promise<void> {
    await this.cluster.run(4 * this.timeoutMs);
    const lostAt = Math.min(holder.toldAt, next.grantedAt);
    if (lostAt < Infinity) this.violate(KEEPS, `${this.episode}: the lock was lost at ${lostAt}`);
  }
}
