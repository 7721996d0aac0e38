import { setMaxListeners } from 'node:events';
import {
  connect,
  type Cluster,
  type Hold,
  type Job,
  type SessionBindings,
} from '../../../../core/features/coordination/client/index.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import type { SimulatedProgram } from '../../../../core/sdk/testing/program.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SatelliteProgram } from './satellite-program.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const ONE_HOLDER = 'locks: one live holder';
const TOKENS = 'locks: tokens only grow';
const ORDER = 'locks: waiters are served in order';
const EXIT = "locks: a holder's exit releases at once";
const PROGRESS = 'locks: every waiter is served';
const JOBS_DONE = 'queue: every job is done at least once';
const JOBS_ONCE = 'queue: a job that is done is not delivered again';
const JOBS_ATTEMPTS = 'queue: attempts are counted';
const JOBS_DELAYED = 'queue: no job is delivered early';

const FAULTS = 6;
const MODES = [
  QUICK_RING,
  { ...QUICK_RING, hostTimeoutMs: 0, detectsExits: true },
  { ...QUICK_RING, hostTimeoutMs: 400 },
];

interface Program {
  readonly node: number;
  readonly bindings: SimulatedProgram;
}

interface JobRecord {
  readonly notBefore: number;
  isAcknowledged: boolean;
  attempt: number;
  isWorked: boolean;
  isDone: boolean;
}

/** Leaders, lock holders and workers on all nodes and on a satellite, under faults that aim at the leader. */
class LockRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly programs = new Set<Program>();
  private readonly satellite: SatelliteProgram;
  private readonly holders = new Map<string, Hold & { readonly node: number }>();
  private readonly jobs: JobRecord[] = [];
  private readonly stop = new AbortController();

  constructor(seed: number, satelliteId?: number) {
    super();
    this.random = new Random(seed, 'locks');
    this.nodeIds = seed % 5 === 0 ? [1, 2, 3, 4, 5] : [1, 2, 3];
    this.cluster = new SimulatedCluster({ nodes: this.nodeIds, seed, parameters: MODES[seed % MODES.length]! });
    this.satellite = new SatelliteProgram(this.cluster, 1, satelliteId);
    setMaxListeners(0, this.stop.signal);
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    this.launch(this.satellite, 0);
    for (const node of nodeIds) this.start(node);
    for (let fault = 0; fault < FAULTS && this.violations.length === 0; fault++) {
      await this.wait(100, 2500);
      await this.fault();
      cluster.partition();
      cluster.start();
      for (const node of nodeIds) if (![...this.programs].some((program) => program.node === node)) this.start(node);
    }
    if (this.violations.length > 0) return;
    await cluster.formed(...nodeIds);
    await cluster.until(() => this.leader() !== undefined, 'a leader', 30_000);
    this.stop.abort();
    await this.checkOrderAndExit();
    await this.checkJobs();
  }

  private wait(leastMs: number, mostMs: number): Promise<void> {
    return this.cluster.run(leastMs + this.random.below(mostMs - leastMs));
  }

  /** The leader's node; 0 for the satellite. */
  private leader(): number | undefined {
    const holder = this.holders.get('leader');
    return holder?.signal.aborted === false ? holder.node : undefined;
  }

  private async fault(): Promise<void> {
    const { cluster, random, nodeIds, satellite } = this;
    const leader = this.leader();
    const victim = leader === undefined || random.below(5) === 0 ? random.pick(nodeIds) : leader || satellite.parent;
    const others = nodeIds.filter((node) => node !== victim);
    const last = (): Promise<void> => this.wait(300, 7000);
    // The satellite learns late of a parent that is gone.
    const down = (node: number, how: () => unknown): unknown => {
      if (node === satellite.parent) this.cutSatellite(false);
      return how();
    };
    const faults: (() => unknown)[] = [
      () => (this.part([victim]), last()),
      () => (cluster.block([victim], others), last()),
      () => (cluster.block(others, [victim]), last()),
      () => (down(victim, () => cluster.crash(victim)), last()),
      async () => (await down(victim, () => cluster.leave(victim)), last()),
      async () => {
        cluster.pause(victim);
        await last();
        cluster.resume(victim);
      },
      async () => {
        this.part([victim]);
        await this.wait(0, 1500);
        cluster.pause(victim);
        await last();
        cluster.resume(victim);
      },
      // The majority changes twice, without the victim ever being told by a peer.
      async () => {
        this.part(others.slice(0, others.length / 2));
        await last();
        cluster.pause(victim);
        this.part([victim]);
        await last();
        cluster.resume(victim);
      },
      () => this.kill(victim),
      () => (leader === 0 ? this.cutSatellite(true) : this.kill(victim), last()),
      async () => {
        for (const node of nodeIds) {
          down(node, () => cluster.crash(node));
          if (random.below(2) === 0) this.kill(node);
        }
        await this.wait(0, 500);
      },
    ];
    await random.pick(faults)();
  }

  private cutSatellite(parentNotices: boolean): void {
    const { satellite, random } = this;
    const { atParent, atSatellite } = satellite.cut();
    const parent = this.cluster.node(satellite.parent);
    const isUp = (): boolean => parent.state !== 'crashed' && parent.state !== 'left';
    if (parentNotices) satellite.clock.timer(() => isUp() && atParent()).start(random.below(1000));
    satellite.clock
      .timer(() => {
        satellite.parent = random.pick(this.nodeIds);
        atSatellite();
      })
      .start(random.below(6000));
  }

  private kill(node: number): void {
    for (const program of this.programs) {
      if (program.node !== node) continue;
      this.programs.delete(program);
      program.bindings.kill();
    }
  }

  private start(node: number): void {
    const bindings = this.cluster.program(node);
    this.programs.add({ node, bindings });
    this.launch(bindings, node);
  }

  private launch(bindings: SessionBindings, node: number): void {
    const { random } = this;
    const { signal } = this.stop;
    const sleep = (ms: number, until?: AbortSignal): Promise<void> =>
      new Promise((resolve) => {
        if (ms < Infinity) bindings.clock.timer(resolve).start(ms);
        until?.addEventListener('abort', () => resolve());
      });
    const hold = (name: string, ms: number) => (held: Hold) => {
      this.holds(name, held, node);
      return sleep(ms, held.signal);
    };
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (!signal.aborted) {
        try {
          await step();
        } catch (thrown) {
          const { code } = thrown as { code?: string };
          if (code === 'CLOSED' || signal.aborted) return;
          const expected = ['LOCK_LOST', 'TIMEOUT', 'UNAVAILABLE', 'OUTCOME_UNKNOWN'];
          if (!expected.includes(code!)) return this.violate(PROGRESS, `a call failed: ${String(thrown)}`);
        }
        await sleep(random.below(3000));
      }
    };
    const use = (client: Cluster): void => {
      const queue = client.queue<number>('jobs', { maxAttempts: Infinity, backoffMs: 20 });
      void repeat(() => client.lead('leader', { signal }, hold('leader', random.pick([Infinity, 4000]))));
      void repeat(() =>
        client.withLock('lock', { signal, timeoutMs: random.pick([0, 500, 5000]) }, hold('lock', random.below(1000))),
      );
      void repeat(async () => {
        const delayMs = random.pick([0, 0, 3000]);
        const record = {
          notBefore: this.cluster.now + delayMs,
          isAcknowledged: false,
          attempt: 0,
          isWorked: false,
          isDone: false,
        };
        await queue.add(this.jobs.push(record) - 1, { delayMs });
        record.isAcknowledged = true;
      });
      void repeat(async () => {
        for await (const job of queue.take({ signal })) await this.work(job, sleep(random.below(1000)));
      });
    };
    // A node that is starting may be killed again before it has answered.
    connect(bindings, { timeoutMs: 60_000 }).then(use, () => undefined);
  }

  private holds(name: string, held: Hold, node: number): void {
    const last = this.holders.get(name);
    const text = `${name} at ${this.cluster.now} ms: token ${held.token} on node ${node} follows ${last?.token} on node ${last?.node}`;
    if (last?.signal.aborted === false) this.violate(ONE_HOLDER, text);
    if (held.token <= (last?.token ?? 0)) this.violate(TOKENS, text);
    this.holders.set(name, { ...held, node });
  }

  private async work(job: Job<number>, busy?: Promise<void>): Promise<void> {
    const record = this.jobs[job.data]!;
    const text = `job ${job.data}, attempt ${job.attempt}, at ${this.cluster.now} ms`;
    // A stopped daemon delivers late, so a delivery may follow a later one. It cannot repeat an attempt.
    if (job.attempt === record.attempt) this.violate(JOBS_ATTEMPTS, text);
    if (this.cluster.now < record.notBefore) this.violate(JOBS_DELAYED, text);
    record.attempt = Math.max(record.attempt, job.attempt);
    await busy;
    if (job.signal.aborted) return;
    if (busy !== undefined && this.random.below(4) === 0) return job.fail('on purpose');
    record.isWorked = true;
    await job.done();
    record.isDone = true;
  }

  private async checkOrderAndExit(): Promise<void> {
    const { cluster, random } = this;
    const programs = this.nodeIds.map((node) => cluster.program(node));
    const clients = await cluster.settled(Promise.all(programs.map((program) => connect(program))));
    this.holds('leader', await cluster.settled(clients[0]!.lock('leader')), 1);
    const served: number[] = [];
    for (let turn = 0; turn < 6;) {
      const client = random.pick(clients.slice(1));
      for (const own of [turn++, turn++])
        void client.withLock('leader', (held) => (this.holds('leader', held, 2), served.push(own)));
      await cluster.run(1000);
    }
    programs[0]!.kill();
    await cluster.run(240);
    if (served.length === 0) this.violate(EXIT, 'the next waiter has not got the lock');
    await cluster.until(() => served.length === 6, 'all waiters');
    if (served.join() !== '0,1,2,3,4,5') this.violate(ORDER, `the order was ${served.join()}`);
  }

  private async checkJobs(): Promise<void> {
    const { cluster } = this;
    const queue = (await cluster.settled(connect(cluster.program(1)))).queue<number>('jobs');
    const drain = async (): Promise<void> => {
      for await (const job of queue.take()) {
        if (this.jobs[job.data]!.isDone) this.violate(JOBS_ONCE, `job ${job.data} is delivered at the end`);
        await this.work(job);
      }
    };
    void drain();
    const missing = (): number => this.jobs.findIndex(({ isAcknowledged, isWorked }) => isAcknowledged && !isWorked);
    for (let waited = 0; missing() >= 0 && waited < 30; waited++) await cluster.run(1000);
    if (missing() >= 0) this.violate(JOBS_DONE, `job ${missing()} of ${this.jobs.length} was never done`);
  }
}

export function runLocks(seed: number): Promise<ServiceRunResult> {
  return new LockRun(seed).play(PROGRESS);
}

/** The same with a program on a stream socket in the place of the satellite. */
export function runStreamLocks(seed: number): Promise<ServiceRunResult> {
  return new LockRun(seed, 0).play(PROGRESS);
}
