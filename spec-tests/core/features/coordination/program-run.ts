import { connect } from '../../../../core/features/coordination/client/index.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { BusyProgram } from './busy-program.js';
import { SatelliteProgram } from './satellite-program.js';
import { aborted } from './scenario.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const BUSY_KEEPS = 'busy holder: it keeps its lock';
const BUSY_LOSES = 'busy holder: it learns of a loss within two turns';
const CLOSE_JOBS = 'close: every job is done at its first attempt';
const CLOSE_LEADER = 'close: the work of leaders does not overlap';
const POISON = 'poison job: no other job is set aside';
const ALONE = 'poison job: a third attempt runs alone';
const OUTAGE = 'deadlines: an outage does not count';
const EXPIRES = 'deadlines: they expire after an outage';
const PROGRESS = 'programs: every call ends';

const LEASE_MS = 800;
const TTL_MS = 2000;

/** The seeds take turns among the subjects, and those for deadlines among the outages. */
export const SUBJECTS = ['a busy holder', 'closing', 'a poison job', 'deadlines'] as const;
export const OUTAGES = 6;

/** Programs that compute, close, crash, and meet deadlines. */
class ProgramRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly subject: (typeof SUBJECTS)[number];
  private readonly sleep: (ms: number) => Promise<void>;

  constructor(private readonly seed: number) {
    super();
    this.random = new Random(seed, 'programs');
    this.subject = SUBJECTS[seed % SUBJECTS.length]!;
    const parameters = {
      ...DEFAULT_RING_PARAMETERS,
      hostTimeoutMs: this.subject === 'a busy holder' ? LEASE_MS / 2 : 0,
    };
    this.cluster = new SimulatedCluster({ nodes: this.nodeIds, seed, parameters });
    const { clock } = this.cluster.program(1);
    this.sleep = (ms) => new Promise((resolve) => clock.timer(resolve).start(ms));
  }

  protected async go(): Promise<void> {
    const { cluster } = this;
    cluster.start();
    await cluster.formed(...this.nodeIds);
    const runs = {
      'a busy holder': () => this.busyHolder(),
      closing: () => this.closing(),
      'a poison job': () => this.poisonJob(),
      deadlines: () => this.deadlines(),
    };
    await cluster.settled(runs[this.subject]());
  }

  private async busyHolder(): Promise<void> {
    const { cluster, random, sleep } = this;
    const satellite = random.pick([undefined, new SatelliteProgram(cluster, 1)]);
    const program = new BusyProgram(satellite ?? cluster.program(1));
    const { signal } = await (await connect(program)).lock('a');
    for (let turn = 0; turn < 12; turn++) await program.compute(sleep(random.logUniform(50, 2000)));
    if (signal.aborted) this.violate(BUSY_KEEPS, String(signal.reason));
    const sliceMs = random.uniform(300, 1500);
    const slice = program.compute(sleep(sliceMs));
    await sleep(random.uniform(0, sliceMs));
    if (satellite === undefined) cluster.pause(1);
    else satellite.cut();
    const leaseEnd = cluster.now + LEASE_MS;
    await slice;
    do await program.compute(sleep(sliceMs));
    while (cluster.now < leaseEnd);
    if (!signal.aborted) this.violate(BUSY_LOSES, `with turns of ${sliceMs} ms`);
  }

  private async closing(): Promise<void> {
    const { cluster, random, sleep } = this;
    const queue = (await connect(cluster.program(1))).queue('q', { maxAttempts: 1 });
    const clients = await Promise.all(this.nodeIds.map((node) => connect(cluster.program(node))));
    let leaders = 0;
    for (const client of clients) {
      void client.lead('a', async ({ signal }) => {
        if (++leaders > 1) this.violate(CLOSE_LEADER, `at ${cluster.now} ms`);
        await aborted(signal);
        await sleep(random.below(3000));
        leaders--;
      });
      const loop = async (): Promise<void> => {
        for await (const job of client.queue('q').take()) {
          await sleep(random.below(500));
          await client.withLock(`job ${job.id}`, () => sleep(random.below(500)));
          await job.done();
          await client.map.set('last', job.id);
        }
      };
      for (let loops = 0; loops < 3; loops++) loop().catch((error) => this.violate(CLOSE_JOBS, String(error)));
      await sleep(300);
    }
    for (const client of clients) {
      for (let job = 0; job < 6; job++) void queue.add(job);
      await sleep(random.logUniform(0.1, 1000));
      await client.close();
    }
    for (const { error } of await queue.failed()) this.violate(CLOSE_JOBS, error);
  }

  private async poisonJob(): Promise<void> {
    const { cluster, random, sleep } = this;
    const retry = { maxAttempts: random.pick([2, 3, 5]), backoffMs: random.pick([0, 10, 300]) };
    const names = random.pick([['a'], ['a', 'b']]);
    const loops = random.pick([2, 4, 16]);
    const crashMs = random.pick([0, 100]);
    // Each of them may cost a healthy job an attempt before it runs alone.
    const poisons = retry.maxAttempts === 2 ? [2] : random.pick([[2], [0, 13]]);
    const padding = 'x'.repeat(random.pick([0, 5000]));
    const producer = await connect(cluster.program(1));
    for (let job = 0; job < 20; job++)
      await producer.queue(random.pick(names), retry).add({ kills: poisons.includes(job), padding });
    const work = async (node: number): Promise<void> => {
      const program = cluster.program(node);
      const client = await connect(program);
      const running = new Set<{ attempt: number }>();
      const loop = async (name: string): Promise<void> => {
        for await (const job of client.queue<{ kills: boolean }>(name).take()) {
          if (running.add(job).size > 1 && [...running].some(({ attempt }) => attempt >= 3))
            this.violate(ALONE, `job ${job.id}`);
          if (!job.data.kills) await sleep(150 + random.below(200));
          else if (crashMs > 0) await sleep(crashMs);
          if (job.data.kills) program.kill();
          running.delete(job);
          await job.done();
        }
      };
      await Promise.allSettled(Array.from({ length: loops }, (_, at) => loop(names[at % names.length]!)));
      void work(node);
    };
    for (const node of this.nodeIds.slice(random.below(3))) void work(node);
    while ((await producer.queues()).some(({ ready, delayed, active }) => ready + delayed + active > 0))
      await sleep(500);
    const failed = (await Promise.all(names.map((name) => producer.queue(name).failed()))).flat();
    if (failed.length !== poisons.length || failed.some(({ attempts }) => attempts !== retry.maxAttempts))
      this.violate(POISON, `${failed.length} jobs are set aside for ${poisons.length}, with ${JSON.stringify(retry)}`);
  }

  private async deadlines(): Promise<void> {
    const { cluster, random, sleep } = this;
    const client = await connect(cluster.program(2), { timeoutMs: Infinity });
    const { map } = client;
    const queue = client.queue('q', { maxAttempts: 1, ackTimeoutMs: TTL_MS });
    const satellite = new SatelliteProgram(cluster, 1);
    await (await connect(satellite, { sessionTimeoutMs: TTL_MS })).map.set('session', 1, { session: true });
    await queue.add(1);
    await queue.take().next();
    await map.set('left', 1, { ttlMs: TTL_MS });
    const { revision } = await map.set('refreshed', 1, { ttlMs: TTL_MS });
    satellite.cut().atParent();
    await sleep(random.below(TTL_MS / 4));
    const disks = (trouble?: 'hangs' | 'full') => (): void => {
      for (const node of [1, 3]) cluster.disk(node).trouble = trouble;
    };
    const all = (act: 'pause' | 'resume') => (): void => this.nodeIds.forEach((node) => cluster[act](node));
    const outages: [name: string, begin: () => void, ms: number, end: () => void][] = [
      ['a silent node', () => cluster.pause(3), 3000, () => undefined],
      ['a pause without a new ring', () => cluster.pause(3), 2200, () => cluster.resume(3)],
      ['a pause of all nodes', all('pause'), 2200, all('resume')],
      ['hanging disks', disks('hangs'), 4000, disks()],
      ['full disks', disks('full'), 4000, disks()],
      ['no quorum', () => cluster.partition([1], [2], [3]), 12_000, () => cluster.partition()],
    ];
    const [name, begin, ms, end] = outages[Math.floor(this.seed / SUBJECTS.length) % OUTAGES]!;
    begin();
    const refreshed = map.set('refreshed', 2, { ifRevision: revision }).catch(() => undefined);
    await sleep(ms);
    end();
    await refreshed;
    // On the direct path the refresh can commit before a silent node stops the writes. This one waits for the outage's end.
    await map.set('refreshed', 3, { ifRevision: revision }).catch(() => undefined);
    await sleep(200);
    const keys = async (): Promise<string> => (await map.list()).map(({ key }) => key).join();
    if ((await keys()) !== 'left,refreshed,session')
      this.violate(OUTAGE, `after ${name} the keys are: ${await keys()}`);
    for (const { error } of await queue.failed())
      if (error.includes('did not finish')) this.violate(OUTAGE, `after ${name} ${error}`);
    await sleep(TTL_MS);
    if ((await keys()) !== 'refreshed' || (await queue.stats()).active > 0) this.violate(EXPIRES, `after ${name}`);
  }
}

export function runPrograms(seed: number): Promise<ServiceRunResult> {
  return new ProgramRun(seed).play(PROGRESS);
}
