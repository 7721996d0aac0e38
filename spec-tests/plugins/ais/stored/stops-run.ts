import { inMemoryReplicaOf } from '../../../../core/host/contract/in-memory-replica.js';
import type { KeptState } from '../../../../core/replication/kept-state.js';
import { ServedRing, StoredMark } from '../../../../core/replication/messages.proto.js';
import { encoded } from '../../../../core/replication/snapshot-blocks.js';
import { BLOCK_HEADER_BYTES, checkedBody, decodeHeader } from '../../../../core/replication/storage/blocks.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SNAPSHOT, StoppingCluster } from './cluster.js';
import { NONE, type Programs } from './programs.js';

export const StopProperty = {
  KEPT: 'planned stops: no acknowledged change is lost',
  VOID: 'planned stops: a superseded state never returns',
  SERVES: 'planned stops: the services recover',
} as const;

const STEPS = 20;
const FAULTS = ['partition', 'power', 'disk'] as const;
type Fault = (typeof FAULTS)[number];

/** The log lines that begin the steps of a stop and of a start. */
const MOMENTS = ['has stored its state', 'has loaded the state', 'discards the state'];

/**
 * Nodes stop, start, unload and load at random moments, while programs write and read a counter. CKPT runs on all nodes or on some. A run
 * may add partitions, power cuts and disks that are full at a stop. Only a fault that takes the last copy excuses a loss.
 */
export async function runStops(seed: number, log?: (lines: readonly string[]) => void) {
  const random = new Random(seed, 'stops');
  const size = random.pick([1, 2, 2, 3, 3, 3, 5]);
  const first = random.chance(0.6) ? 1 : random.pick([size, Math.max(1, size - 1), Math.ceil(size / 2)]);
  const hosts = Array.from({ length: size - first + 1 }, (_, at) => first + at);
  const faults = FAULTS.filter(() => random.chance(0.4));
  using cluster = await StoppingCluster.withCkptOn(hosts, size, seed);
  const run = new StopsRun(cluster, random, hosts, faults);
  try {
    await run.play();
  } finally {
    log?.(cluster.lines);
  }
  return { violations: run.violations };
}

class StopsRun {
  readonly violations: { property: string; text: string }[] = [];
  private readonly phases = new Map<number, 'up' | 'down' | Promise<unknown>>();
  private readonly loaded: Set<number>;
  private written = 0;
  private acknowledged = 0;
  private isWriting = false;
  /** The highest value whose last copy a fault may have taken. */
  private excused = 0;
  /** The same for the record of the ring that has written it. */
  private unrecorded = 0;

  constructor(
    private readonly cluster: StoppingCluster,
    private readonly random: Random,
    private readonly hosts: readonly number[],
    private readonly faults: readonly Fault[],
  ) {
    for (const node of this.simulated.nodeIds) this.phases.set(node, 'up');
    this.loaded = new Set(hosts);
  }

  async play(): Promise<void> {
    const { cluster, simulated, random, hosts } = this;
    await cluster.on(hosts[0]!, (programs) => programs.write('C', `<${(this.acknowledged = ++this.written)}>`));
    if (random.chance(0.15)) await cluster.on(hosts[0]!, (programs) => programs.writeLarge('L'));
    if (this.faults.includes('power') && random.chance(0.6)) await this.restartWithCrashes();
    const planned = [
      'stop',
      'stop',
      'stopInTurn',
      'start',
      'start',
      'start',
      'start',
      'unload',
      'load',
      'load',
    ] as const;
    for (let step = 0; step < STEPS; step++) {
      for (const node of this.some('up')) if (this.loaded.has(node)) this.work(node).catch(() => undefined);
      await simulated.run(random.pick([0, 2, 20]));
      await this[random.pick([...planned, ...this.faults])]();
      if (this.faults.includes('power') && random.chance(0.15)) await this.crashAtMoment();
      await simulated.run(random.pick([1, 10, 100, 1000, 5000]));
    }
    await this.recover();
  }

  stop(): void {
    for (const node of this.some('up')) this.stopNode(node);
  }

  async stopInTurn(nodes: readonly number[] = this.some('up')): Promise<void> {
    for (const node of this.random.shuffled(nodes)) {
      this.stopNode(node);
      await this.simulated.run(this.random.pick([20, 300, 2000]));
    }
  }

  start(nodes: readonly number[] = this.some('down')): void {
    for (const node of nodes) this.begin(node, 'start', this.simulated.start(node), 'up');
  }

  unload(): void {
    for (const node of this.some('up')) if (this.hasRoom(node)) this.configure(node, false);
  }

  load(): void {
    for (const node of [...this.some('up'), ...this.some('down')]) this.configure(node, true);
  }

  partition(): void {
    const { nodeIds } = this.simulated;
    const side = nodeIds.filter(() => this.random.chance(0.4));
    const sides = [side, nodeIds.filter((node) => !side.includes(node))].filter(({ length }) => length > 0);
    this.note(`partition ${sides.join(' | ')}`);
    this.simulated.partition(...sides);
  }

  power(): void {
    for (const node of this.some('up')) this.crash(node);
  }

  /** The disks stay full until their nodes have stopped. */
  disk(): void {
    for (const node of this.some('up')) {
      this.note(`the disk of ${node} is full`);
      this.simulated.disk(node).trouble = 'full';
    }
  }

  private get simulated() {
    return this.cluster.simulated;
  }

  /** All nodes start at once after a planned stop, so the first crash leaves a snapshot or another holder. */
  private async restartWithCrashes(): Promise<void> {
    const { random, simulated } = this;
    if (random.chance(0.7)) await this.stopInTurn(simulated.nodeIds);
    else for (const node of simulated.nodeIds) this.stopNode(node);
    await this.idle();
    this.start(simulated.nodeIds);
    await this.crashAtMoment();
    if (this.hosts.length > 1) this.excused = 0;
    if (random.chance(0.5)) return;
    this.start();
    await this.crashAtMoment();
  }

  /** The node that logs the next step of a stop or a start, or any other, loses power shortly before or after that. */
  private async crashAtMoment(): Promise<void> {
    const { random, simulated } = this;
    const { lines } = this.cluster;
    const [moment, from] = [random.pick([...MOMENTS, '']), lines.length];
    const find = (): string | undefined => lines.slice(from).find((line) => line.includes(moment));
    for (let waited = 0; waited < 1000 && find() === undefined; waited++) await simulated.run(1);
    await simulated.run(random.pick([0, 1, 2, 4, 8, 16, 50]) * random.between(1, 3));
    const actor = / on node (\d)/.exec(find() ?? '')?.[1];
    const node = actor !== undefined && random.chance(0.7) ? Number(actor) : random.pick(simulated.nodeIds);
    if (this.phases.get(node) !== 'down') this.crash(node);
  }

  private crash(node: number): void {
    const { simulated } = this;
    this.note(`power off ${node}`);
    const isUnloading = this.phases.get(node) !== 'up' && !this.loaded.has(node);
    if (!this.hasRoom(node)) this.unrecorded = this.written;
    simulated.powerOff(node);
    simulated.disk(node).trouble = undefined;
    this.phases.set(node, 'down');
    // A node that starts with a file that newly lacks the service cannot know what it misses: see limits.md.
    if (isUnloading) this.configure(node, true);
    if (!simulated.nodeIds.some((other) => this.keepsLatest(other))) this.excused = this.written;
  }

  private stopNode(node: number): void {
    const { simulated } = this;
    const stopped = simulated.daemon(node).stop();
    this.begin(node, 'stop', stopped, 'down');
    void stopped.then(() => {
      if (this.hasRoom(node) || this.phases.get(node) !== 'down') return;
      simulated.disk(node).trouble = undefined;
      if (!simulated.nodeIds.some((other) => this.keepsLatest(other))) this.excused = this.written;
    });
  }

  private configure(node: number, hasService: boolean): void {
    if (!this.hosts.includes(node)) return;
    if (hasService) this.loaded.add(node);
    else this.loaded.delete(node);
    this.simulated.machine(node).configuration = this.cluster.textOf(hasService);
    if (this.phases.get(node) !== 'up') return;
    this.begin(node, hasService ? 'load' : 'unload', this.simulated.daemon(node).reload({ force: true }), 'up');
  }

  private begin(node: number, name: string, action: Promise<unknown>, next: 'up' | 'down'): void {
    this.note(`${name} ${node}`);
    this.phases.set(node, action);
    const end = (): unknown => this.phases.get(node) === action && this.phases.set(node, next);
    // A reload fails if its node loses power.
    void action.then(end, end);
  }

  /** The node has the acknowledged value in a valid snapshot, or in an engine that is not about to stop. */
  private keepsLatest(node: number): boolean {
    const disk = this.simulated.disk(node);
    const hasLatest = (records: Iterable<Uint8Array>): boolean =>
      [...records].some((bytes) => Number(/<(\d+)>/.exec(Buffer.from(bytes).toString('latin1'))?.[1]) >= this.written);
    const file = disk.volume.contents().get(SNAPSHOT);
    const isDown = this.phases.get(node) === 'down';
    if (file !== undefined && (isDown || this.phases.get(node) === 'up') && this.isValid(node))
      return hasLatest([file]);
    const service = this.phases.get(node) === 'up' ? this.simulated.node(node).host.service('ckpt') : undefined;
    const kept = service && (inMemoryReplicaOf(service.engine)!.keptState() as KeptState<unknown>);
    return kept !== undefined && hasLatest(encoded(kept.snapshot(kept.state)));
  }

  /** The node's snapshot is finished, and no ring has served since. */
  private isValid(node: number): boolean {
    const { simulated } = this;
    const bytes = simulated.disk(node).read(`ckpt.node${node}.snapshot`);
    if (bytes === undefined || bytes.length === 0) return false;
    const mark = StoredMark.decode(checkedBody(decodeHeader(bytes, 0, 0)!, bytes.subarray(BLOCK_HEADER_BYTES))!);
    const records = simulated.nodeIds.flatMap((one) => simulated.disk(one).read(`ckpt.node${one}.served`) ?? []);
    return (
      mark.size > 0 && records.every((record) => ServedRing.decode(record).seq <= (mark.history?.served?.seq ?? 0))
    );
  }

  private async check(programs: Programs): Promise<void> {
    const least = this.acknowledged;
    const found = await programs.read('C');
    const value = found === NONE ? 0 : Number(found.slice(1, -1));
    if (value >= least || least <= this.unrecorded) return;
    // After a loss, a node that was cut off may still have an older state in memory.
    if (least <= this.excused && (value === 0 || this.faults.includes('partition'))) return;
    const text = `read ${found} after ${least} was written (${this.description})`;
    this.note(text);
    this.violations.push({ property: value === 0 ? StopProperty.KEPT : StopProperty.VOID, text });
  }

  /** One writer at a time, so that the counter only rises. */
  private async work(node: number): Promise<void> {
    const { cluster } = this;
    await cluster.begin(node, (programs) => this.check(programs));
    if (this.isWriting) return;
    this.isWriting = true;
    try {
      const checkpoint = await cluster.begin(node, (programs) => programs.write('C', `<${++this.written}>`));
      for (this.acknowledged = this.written; this.random.chance(0.95); this.acknowledged = this.written)
        await checkpoint.sectionOverwrite('s', `<${++this.written}>`);
    } finally {
      this.isWriting = false;
    }
  }

  private async recover(): Promise<void> {
    const { cluster, simulated, hosts } = this;
    this.note('recovery');
    simulated.partition();
    await this.idle();
    for (const node of simulated.nodeIds) simulated.disk(node).trouble = undefined;
    for (const node of hosts) this.configure(node, true);
    await this.idle();
    await simulated.start();
    await simulated.formed(...simulated.nodeIds);
    await simulated.run(5000);
    // A stop that was interrupted or could not write leaves a wait that only an operator ends.
    for (const node of this.faults.some((fault) => fault !== 'partition') ? [...hosts, ...hosts] : []) {
      const waitsForStranger = this.faults.includes('disk') && hosts.length < simulated.nodeIds.length;
      const status = cluster.status(node);
      if (!status.includes('run here') && !(waitsForStranger && status.includes('run on any member'))) continue;
      await cluster.acceptLoss(node);
      await simulated.run(1000);
    }
    for (const node of hosts)
      await cluster
        .on(node, (programs) => this.check(programs))
        .catch((error: Error) => {
          const text = `${error.message}; ${cluster.status(node)} (${this.description})`;
          this.violations.push({ property: StopProperty.SERVES, text });
        });
  }

  private idle(): Promise<void> {
    const isIdle = (): boolean => [...this.phases.values()].every((phase) => typeof phase === 'string');
    return this.simulated.until(isIdle, 'the end of all stops and starts');
  }

  private some(phase: 'up' | 'down'): number[] {
    const share = this.random.pick([0.3, 0.6, 1]);
    return this.simulated.nodeIds.filter((node) => this.phases.get(node) === phase && this.random.chance(share));
  }

  private hasRoom(node: number): boolean {
    return this.simulated.disk(node).trouble === undefined;
  }

  private note(text: string): void {
    this.cluster.lines.push(`history: ${text}`);
  }

  private get description(): string {
    return `CKPT on ${this.hosts.join()} of ${this.simulated.nodeIds.length} nodes; ${this.faults.join() || 'no faults'}`;
  }
}
