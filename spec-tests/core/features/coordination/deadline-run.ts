import { connect } from '../../../../core/features/coordination/client/index.js';
import { defineService } from '../../../../core/features/coordination/defined/define.js';
import type { DurableEngine } from '../../../../core/replication/durable/durable-engine.js';
import { DURABLE } from '../../../../core/replication/durable/mode.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const EARLY = 'service time: no deadline is early';
const EXTENDED = 'service time: no restart extends a deadline';
const PROGRESS = 'service time: every deadline expires';

const DELAY_MS = 30_000;
const OUTAGE_MS = 6000;
/** For the changes of the ring, and for the time between the last mark and a power cut. */
const SLACK_MS = 2500;
const HOUR_MS = 3_600_000;
const SERVICES = ['coordination', 'alarm'];

/** The seeds take turns among them. */
export const PROCEDURES = ['a rolling restart', 'a reload', 'new disks', 'a stop of all nodes', 'a power cut'] as const;

export const alarm = defineService({
  name: 'alarm',
  id: 55,
  changes: { set: ({ timers }, name: string, delayMs: number) => timers.start(name, delayMs, 'ring', name) },
  timers: { ring: ({ state }, name: string) => state.set(name, true) },
  reads: { hasRung: ({ state }, name: string): boolean => state.get(name) === true },
});

/** A timer, a TTL and a job's delay, in services that are otherwise quiet, while all nodes restart and one wall clock is wrong. */
class DeadlineRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly procedure: (typeof PROCEDURES)[number];
  private readonly wrongNode: number;
  private clockErrorMs = 0;
  /** The time for which the cluster had no quorum. */
  private outageMs = 0;
  private pending = 0;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'deadlines');
    this.procedure = PROCEDURES[seed % PROCEDURES.length]!;
    const length = this.random.pick(this.procedure === 'new disks' ? [3, 4] : [1, 2, 3, 3, 4, 5]);
    this.nodeIds = Array.from({ length }, (_, at) => at + 1);
    this.cluster = new SimulatedCluster({ nodes: this.nodeIds, seed, plugins: () => [alarm], parameters: QUICK_RING });
    this.wrongNode = this.random.pick(this.nodeIds);
  }

  /** Starts the nodes that are down. No mark reads a wall clock before the ring has formed. */
  private start(): void {
    const { cluster } = this;
    cluster.start();
    for (const node of this.nodeIds) {
      const wallMs = (): number => 1e12 + cluster.now + (node === this.wrongNode ? this.clockErrorMs : 0);
      for (const name of SERVICES)
        this.engine(node, name)['machine'].epochNs = () => BigInt(Math.floor(wallMs())) * 1_000_000n;
    }
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    this.clockErrorMs = random.pick([0, -HOUR_MS]);
    this.start();
    await cluster.formed(...nodeIds);
    await cluster.settled(this.begin('first', DELAY_MS));
    await cluster.run(random.logUniform(100, 4000));
    await this.compact(nodeIds.filter(() => this.procedure === 'new disks' || random.below(2) === 0));
    this.clockErrorMs += HOUR_MS;
    await cluster.run(7000);
    await cluster.settled(this.begin('second', DELAY_MS - 10_000));
    await this.disturb();
    await cluster.settled(this.begin('third', 8000));
    await cluster.until(() => this.pending === 0, 'the last expiry');
  }

  private async begin(name: string, delayMs: number): Promise<void> {
    const { cluster, outageMs } = this;
    const client = await connect(cluster.program(this.wrongNode), { timeoutMs: Infinity });
    const [service, queue] = [client.service(alarm), client.queue(name)];
    const began = cluster.now;
    // An outage counts for a job only as far as the clock of the node that added it agrees.
    const countsOutages = this.clockErrorMs <= 0;
    await Promise.all([
      service.set(name, delayMs),
      client.map.set(name, 1, { ttlMs: delayMs }),
      queue.add(1, { delayMs }),
    ]);
    const watch = async <T>(kind: string, events: AsyncIterable<T>, isEnd: (event: T) => boolean): Promise<void> => {
      this.pending++;
      for await (const event of events) {
        if (!isEnd(event)) continue;
        const lateMs = cluster.now - began - delayMs;
        const text = `the ${name} ${kind} is off by ${Math.round(lateMs)} ms after ${this.procedure} (${this.nodeIds.length} nodes)`;
        if (lateMs < 0) this.violate(EARLY, text);
        if (lateMs > SLACK_MS + (kind === 'job' && countsOutages ? 0 : this.outageMs - outageMs))
          this.violate(EXTENDED, text);
        break;
      }
      this.pending--;
    };
    Promise.all([
      watch('timer', service.hasRung.watch(name), (hasRung) => hasRung),
      watch('key', client.map.watch(name), ({ value }) => value === undefined),
      watch('job', queue.take(), () => true),
    ]).catch((error) => this.violate(PROGRESS, String(error)));
  }

  private engine(node: number, service: string): DurableEngine<unknown> {
    return this.cluster.node(node).host.service(service)!.engine as DurableEngine<unknown>;
  }

  private async compact(nodes: number[]): Promise<void> {
    for (const node of nodes) {
      for (const name of SERVICES) {
        const { log, machine } = this.engine(node, name)[DURABLE]!.replica['copy'];
        log['limits'].retainedBytes = 0;
        await this.cluster.settled(new Promise((done) => machine.save(done)));
      }
    }
  }

  private async disturb(): Promise<void> {
    const { cluster, nodeIds, procedure } = this;
    const isAtOnce = procedure === 'a stop of all nodes' || procedure === 'a power cut';
    for (const nodes of isAtOnce ? [nodeIds] : nodeIds.map((node) => [node])) {
      const began = cluster.now;
      if (procedure === 'a reload') await this.reload(nodes[0]!);
      else {
        for (const node of nodes) await this.stop(node);
        await cluster.run(isAtOnce ? OUTAGE_MS : 500);
        // A lone node cannot tell a step from the time that it was down.
        if (nodeIds.length > 1) this.clockErrorMs += HOUR_MS;
        this.start();
      }
      await cluster.formed(...nodeIds);
      if (isAtOnce || nodeIds.length < 3) this.outageMs += cluster.now - began;
    }
  }

  private async reload(node: number): Promise<void> {
    const { host } = this.cluster.node(node);
    await this.cluster.settled(new Promise<void>((done) => host.service('alarm')!.checkpoint(done)));
    host.restart('alarm');
  }

  private async stop(node: number): Promise<void> {
    const { cluster, procedure } = this;
    if (procedure === 'a power cut') {
      cluster.disk(node).volume.losesPower = true;
      return cluster.crash(node);
    }
    await cluster.settled(cluster.node(node).host.prepareStop());
    await cluster.leave(node);
    if (procedure === 'new disks') cluster.disk(node).clear();
  }
}

export function runDeadlines(seed: number): Promise<ServiceRunResult> {
  return new DeadlineRun(seed).play(PROGRESS);
}
