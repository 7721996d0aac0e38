import { connect, type Cluster } from 'chorale';
import { defineService, type Plugin } from 'chorale/sdk';
import { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { DEFINITION } from '../../../../../core/client/protocol/sessions.js';
import type { Latencies } from '../../../../../core/sdk/testing/network.js';
import type { Random } from '../../../../../core/sdk/testing/random.js';
import { withHandlerFaults, type HandlerFaults } from '../../../../../core/sdk/testing/service-threads.js';
import { ClusterRun, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../../support/sim/unleased-cluster.js';

const ONCE = 'executor: long work runs once, unless its node fails';
const NEAR = 'executor: a call waits only for the nearest majority';
const HOP_MS = 1;
/** Covers the syncs and the jitter. */
const SLACK_MS = 2;
/** The members measure their distances twice in this time. */
const MEASURE_MS = 1700;
const DURATIONS_MS: Readonly<Record<string, number>> = { slow: 4000, migrate: 20_000 };

function serviceOf(version: number) {
  return defineService({
    name: 'work',
    version,
    limits: { timeoutMs: 10_000, migrateTimeoutMs: 60_000 },
    migrate() {},
    changes: { quick() {}, slow() {} },
  });
}

/** The log of version 2 is compacted at once, so that a node that returns gets a snapshot. */
function pluginOf(version: number): Plugin {
  const service = serviceOf(version);
  if (version === 1) return service;
  const limits = { snapshotAfterBytes: 1, retainedBytes: 0 };
  return { ...service, create: (context) => new DefinedEngine(context, service[DEFINITION], limits) };
}

/** One of three nodes is distant. The executor has calls, a slow call and migrations, while other nodes pause and restart. */
export function runExecutor(seed: number): Promise<ServiceRunResult> {
  return new ExecutorRun(seed).play('executor: nothing breaks');
}

/** Its distances can change. */
class MovingCluster extends UnleasedCluster {
  declare distancesMs: number[][];

  protected override createNetwork(nodeIds: number[], latencies: Latencies, random: Random) {
    this.distancesMs = latencies.distancesMs as number[][];
    return super.createNetwork(nodeIds, latencies, random);
  }
}

class ExecutorRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: MovingCluster;
  private readonly farMs: number;
  private version = 1;
  /** The nodes that have begun the present long work. */
  private runs: number[] = [];

  constructor(private readonly seed: number) {
    super();
    this.farMs = [40, 10, 150][Math.floor((seed + 8) / 3) % 3]!;
    this.cluster = new MovingCluster({
      nodes: this.nodeIds,
      seed,
      latencyMs: 0.01,
      handlerFaults: this.handlerFaults,
      plugins: () => [pluginOf(this.version)],
      distanceMs: (from, to) => (from === to ? 0 : this.farMs),
    });
  }

  private readonly handlerFaults: HandlerFaults = ({ handler, nodeId }) => {
    if (handler in DURATIONS_MS) this.runs.push(nodeId);
    return DURATIONS_MS[handler];
  };

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const clients = await cluster.settled(Promise.all(nodeIds.map((node) => this.connect(node))));
    await this.overlappingCalls(clients);
    await this.slowCall(clients);
    await this.migration(clients);
  }

  /** Two nodes move close together, while every node always has an open call. With seed 1 the executor is the third. */
  private async overlappingCalls(clients: readonly Cluster[]): Promise<void> {
    const { cluster, farMs } = this;
    const services = clients.map((client) => client.service(serviceOf(1)));
    const latestMs = new Map<number, number>();
    const calls: Promise<unknown>[] = [];
    const callFor = async (ms: number): Promise<void> => {
      for (const end = cluster.now + ms; cluster.now < end; await this.sleep(1.5 * farMs)) {
        const began = cluster.now;
        calls.push(...services.map(({ quick }, at) => quick().then(() => latestMs.set(at + 1, cluster.now - began))));
      }
    };
    await cluster.settled(Promise.all(services.map(({ quick }) => quick())));
    await cluster.settled(callFor(10 * farMs));
    const distant = 1 + ((this.author + this.seed + 1) % 3);
    const { distancesMs } = cluster;
    const [one, other] = [distant % 3, (distant + 1) % 3];
    distancesMs[one]![other] = distancesMs[other]![one] = HOP_MS;
    await cluster.settled(callFor(MEASURE_MS + 20 * farMs));
    await cluster.settled(Promise.all(calls));
    for (const [node, ms] of latestMs) {
      if (ms > 4 * HOP_MS + SLACK_MS + (node === distant ? 2 * farMs : 0))
        this.violate(NEAR, `${ms.toFixed(1)} ms on node ${node}, with node ${distant} at ${farMs} ms`);
    }
  }

  /** The ring waits for a third node, but not for long enough to remove it. */
  private async slowCall(clients: readonly Cluster[]): Promise<void> {
    const { cluster } = this;
    const [caller, third] = this.nodeIds.filter((node) => node !== this.author) as [number, number];
    const call = clients[caller - 1]!.call('work', 'slow');
    await cluster.until(() => this.runs.length > 0, 'the slow call');
    cluster.pause(third);
    await cluster.run(2000);
    cluster.resume(third);
    await cluster.settled(call);
    this.expectOneRun('a slow call');
  }

  /** The first candidate acknowledges the epoch late, and another node than the executor restarts. */
  private async migration(clients: readonly Cluster[]): Promise<void> {
    const { cluster, nodeIds } = this;
    const { volume } = cluster.disk(1);
    const { latencyMs } = volume;
    this.version++;
    for (const node of nodeIds) {
      if (node === 3) volume.latencyMs = 400;
      cluster.node(node).host.restart('work', withHandlerFaults(pluginOf(this.version), this.handlerFaults));
      await cluster.run(3000);
    }
    await cluster.until(() => this.runs.length > 0, 'the migration');
    volume.latencyMs = latencyMs;
    const calls = clients.map((client) => client.service(serviceOf(1)).quick());
    const other = nodeIds.find((node) => node !== this.runs[0])!;
    cluster.crash(other);
    await cluster.formed(...nodeIds.filter((node) => node !== other));
    await cluster.run(2000);
    cluster.start(other);
    await cluster.settled(Promise.all(calls));
    this.expectOneRun('a migration');
  }

  private get author(): number {
    return (this.cluster.node(1).host.service('work')!.engine as DefinedEngine).author!;
  }

  private expectOneRun(what: string): void {
    if (this.runs.length !== 1) this.violate(ONCE, `${what} has run on the nodes ${this.runs.join()}`);
    this.runs = [];
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.program(1).clock.timer(resolve).start(ms));
  }

  private connect(node: number): Promise<Cluster> {
    return connect(this.cluster.program(node), { timeoutMs: Infinity });
  }
}
