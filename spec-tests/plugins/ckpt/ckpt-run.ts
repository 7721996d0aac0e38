import { connectLocally } from '../../../core/host/clients/local-connection.js';
import { B_01_01, SA_TIME_END } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import ckptPlugin, {
  CkptLibrary,
  CreationFlags,
  OpenFlags,
  SectionsChosen,
  type CkptChanges,
  type CkptCheckpoint,
} from '../../../plugins/ckpt/index.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { range } from '../../support/effort.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const { WR_ALL_REPLICAS, WR_ACTIVE_REPLICA, CHECKPOINT_COLLOCATED } = CreationFlags;
const COLLOCATED = WR_ACTIVE_REPLICA | CHECKPOINT_COLLOCATED;
const KINDS = [WR_ALL_REPLICAS, COLLOCATED, WR_ALL_REPLICAS, COLLOCATED, WR_ACTIVE_REPLICA];
const LIMITS = { checkpointSize: 100_000, maxSections: 1000, maxSectionSize: 100, maxSectionIdSize: 20 };
/** The calendar of a simulated cluster at its start. */
const START_MS = Date.UTC(2026, 0, 1);
const EXPIRY_MS = 50;
const FRESH = 'ckpt: a read sees every write that has returned';
const IN_ORDER = 'ckpt: the calls of one client take effect in order';
const FOLLOWS = 'ckpt: a follower that has caught up has every change';

/** The programs of one node. The writer counts up in the section that is named after the node. */
interface Programs {
  readonly node: number;
  readonly writer: CkptCheckpoint;
  readonly reader: CkptCheckpoint;
  readonly changes: CkptChanges;
  /** The copy that the follower builds from its changes. */
  readonly copy: Map<string, number>;
  asked: number;
  returned: number;
}

/** All nodes write, read and follow one checkpoint, while frames are lost, the active replica moves, and nodes are paused or cut off. */
export function runCheckpoints(seed: number): Promise<ServiceRunResult> {
  return new CheckpointRun(seed).play('ckpt: every call returns');
}

class CheckpointRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly creationFlags: number;
  private readonly programs: Programs[] = [];
  private readonly calls = new Set<Promise<unknown>>();

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'checkpoints'));
    this.creationFlags = KINDS[seed % KINDS.length]!;
    this.nodeIds = range(1, random.between(3, 5));
    const votes = new Map(this.nodeIds.map((node) => [node, 1]));
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: { ...QUICK_RING, tokenOnDemand: random.chance(0.7), hostTimeoutMs: random.pick([0, 400]) },
      stepsPerTurn: () => random.pick([1, 3, 512]),
      plugins: (node) => [...quorumPlugins(node, votes), ckptPlugin],
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds, programs } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    for (const node of nodeIds) {
      const [writer, reader] = [await this.open(node), await this.open(node)];
      if (this.creationFlags === COLLOCATED) await cluster.settled(writer.activeReplicaSet());
      await cluster.settled(writer.sectionCreate({ sectionId: `${node}` }, bytesOf(0)));
      const changes = await cluster.settled(reader.track());
      const one = { node, writer, reader, changes, copy: new Map<string, number>(), asked: 0, returned: 0 };
      programs.push(one);
      this.follow(one).catch((error: Error) => this.violate('ckpt: no call fails', error.message));
    }
    for (let round = 0; round < 2; round++) {
      cluster.lose(random.pick([0, 0.05]));
      await this.work(programs, 400);
      cluster.lose(0);
      await this.settle();
      await this.compareCopies();
      await this.exclude(random.pick(programs));
      await this.compareCopies();
    }
  }

  /** A follower that is slow at times. */
  private async follow({ node, changes, copy }: Programs): Promise<void> {
    const { clock } = this.cluster.program(node);
    for await (const { reset, sections } of changes) {
      if (reset) copy.clear();
      for (const { sectionId, data } of sections) {
        if (data === undefined) copy.delete(textOf(sectionId));
        else copy.set(textOf(sectionId), valueOf(data));
      }
      if (this.random.chance(0.1))
        await new Promise<void>((resolve) => clock.timer(resolve).start(this.random.below(20)));
    }
  }

  private async compareCopies(): Promise<void> {
    const { cluster, programs } = this;
    await cluster.run(2 * EXPIRY_MS);
    const { reader } = programs[0]!;
    const read = async (): Promise<string[]> => {
      if (this.creationFlags === COLLOCATED) await reader.activeReplicaSet();
      const found: string[] = [];
      for await (const { sectionId } of await reader.sectionIterationInitialize(SectionsChosen.ANY))
        found.push(`${textOf(sectionId)}=${valueOf((await reader.read([{ sectionId }]))[0]!)}`);
      await Promise.all(programs.map(({ changes }) => changes.caughtUp()));
      return found;
    };
    const wanted = (await cluster.settled(read())).sort().join();
    for (const { node, copy } of programs) {
      const found = [...copy]
        .map(([id, value]) => `${id}=${value}`)
        .sort()
        .join();
      if (found !== wanted) this.violate(FOLLOWS, `node ${node} has ${found}, and the checkpoint ${wanted}`);
    }
  }

  /** Creates a section, which may expire, or deletes one. */
  private createOrDelete({ writer }: Programs): void {
    const { random, cluster } = this;
    const sectionId = `extra ${random.below(8)}`;
    const soon = BigInt(Math.round(START_MS + cluster.now) + random.below(EXPIRY_MS)) * 1_000_000n;
    const call = random.pick([
      () =>
        writer.sectionCreate(
          { sectionId, expirationTime: random.pick([soon, SA_TIME_END]) },
          bytesOf(random.below(99)),
        ),
      () => writer.sectionDelete(sectionId),
      () => writer.sectionExpirationTimeSet(sectionId, random.pick([soon, 0n])),
    ])();
    this.start(call, /^SA_AIS_ERR_(NOT_)?EXIST/);
  }

  private awaitFollower({ node, changes, copy }: Programs, { node: from, returned }: Programs): void {
    const check = (): void => {
      const value = copy.get(`${from}`) ?? -1;
      if (value < returned)
        this.violate(FOLLOWS, `node ${node} has ${value} after node ${from} had written ${returned}`);
    };
    this.start(changes.caughtUp().then(check));
  }

  private async open(node: number): Promise<CkptCheckpoint> {
    const { cluster, creationFlags } = this;
    const { clock, entropy } = cluster.program(node);
    // On the program's clock, so that a node that resumes finds the requests before its overdue timers, as a daemon may.
    const connect = async (service: string) =>
      connectLocally(cluster.node(node).hub, service, { pid: 1, uid: 0, gid: 0 }, clock);
    const ckpt = await cluster.settled(new CkptLibrary({ clock, entropy, connect }).initialize({}, B_01_01));
    const flags = OpenFlags.READ | OpenFlags.WRITE | OpenFlags.CREATE;
    const attributes = { ...LIMITS, creationFlags, retentionDuration: SA_TIME_END };
    return cluster.settled(ckpt.checkpointOpen('C', attributes, flags, SA_TIME_END));
  }

  /** The others go on without one node, which is asked as soon as it runs again. */
  private async exclude(absent: Programs): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const others = this.programs.filter((one) => one !== absent);
    const isPaused = random.chance(0.7);
    if (this.creationFlags === COLLOCATED) await cluster.settled(absent.writer.activeReplicaSet());
    await cluster.run(50);
    if (isPaused) cluster.pause(absent.node);
    if (!isPaused || random.chance(0.7)) this.part([absent.node]);
    await cluster.formed(...others.map(({ node }) => node));
    if (this.creationFlags === COLLOCATED) await cluster.settled(others[0]!.writer.activeReplicaSet());
    await this.work(others, 20);
    await cluster.run(50);
    for (const other of others) this.read(absent, other);
    if (isPaused) cluster.resume(absent.node);
    await cluster.run(random.pick([1, 2000]));
    cluster.partition();
    await this.settle();
    await cluster.formed(...nodeIds);
  }

  private async work(programs: readonly Programs[], steps: number): Promise<void> {
    const { cluster, random } = this;
    for (let step = 0; step < steps; step++) {
      const one = random.pick(programs);
      if (random.chance(0.15)) this.write(one, programs);
      else if (random.chance(0.1)) this.createOrDelete(one);
      else if (this.creationFlags === COLLOCATED && random.chance(0.05)) this.start(one.reader.activeReplicaSet());
      else this.read(one, random.pick(programs));
      await cluster.run(random.fraction() * random.pick([0.1, 1]));
    }
  }

  /** Everybody reads at the moment when the write returns. */
  private write(one: Programs, readers: readonly Programs[]): void {
    const { random } = this;
    const sectionId = `${one.node}`;
    if (random.chance(0.2)) this.readOwn(one);
    const value = ++one.asked;
    const written = random.chance(0.5)
      ? one.writer.sectionOverwrite(sectionId, bytesOf(value))
      : one.writer.write([{ sectionId, dataBuffer: bytesOf(value) }]);
    const returned = (): void => {
      one.returned = Math.max(one.returned, value);
      for (const reader of readers) this.read(reader, one);
      this.awaitFollower(random.pick(readers), one);
    };
    this.start(written.then(returned));
    if (random.chance(0.2)) this.readOwn(one);
  }

  private readOwn({ node, writer, asked }: Programs): void {
    const check = ([data]: Uint8Array[]): void => {
      if (valueOf(data!) !== asked) this.violate(IN_ORDER, `node ${node} wrote ${asked}, and read ${valueOf(data!)}`);
    };
    this.start(writer.read([{ sectionId: `${node}` }]).then(check));
  }

  private read({ node, reader }: Programs, { node: from, returned }: Programs): void {
    const check = ([data]: Uint8Array[]): void => {
      // The service works without quorum: a node that has reported the writer's loss has its own copy.
      if (valueOf(data!) >= returned || !this.cluster.node(node).status.members.includes(from)) return;
      this.violate(FRESH, `node ${node} read ${valueOf(data!)} after node ${from} had written ${returned}`);
    };
    const vector = range(0, this.random.between(1, 2)).map(() => ({ sectionId: `${from}` }));
    this.start(reader.read(vector).then(check));
  }

  private start(call: Promise<unknown>, expected = /no replica is active/): void {
    const ended = call
      .catch(({ message }: Error) => expected.test(message) || this.violate('ckpt: no call fails', message))
      .finally(() => this.calls.delete(ended));
    this.calls.add(ended);
  }

  private settle(): Promise<void> {
    return this.cluster.until(() => this.calls.size === 0, 'the end of all calls');
  }
}

const bytesOf = (value: number): Uint8Array => new TextEncoder().encode(`${value}`);
const textOf = (data: Uint8Array): string => new TextDecoder().decode(data);
const valueOf = (data: Uint8Array): number => Number(textOf(data));
