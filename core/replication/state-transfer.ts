import { concat } from '../base/bytes.js';
import { formatRingId } from '../base/ring.js';
import type { RingId } from '../base/ring.js';
import { inMergeOrder, latestRing } from './branch-order.js';
import type { QuorateRing } from './branch-order.js';
import type { Deadline, Expiries } from './expiries.js';
import { Chunk, Hello } from './messages.proto.js';
import { chunksOf } from './snapshot-chunks.js';
import type { ChunkContent } from './snapshot-chunks.js';

/** A member of the ring that has the service. */
export interface Participant {
  /** Which life of its engine it is. */
  readonly run: number;
  /** What its engine tells of the member. */
  readonly announcement: Uint8Array;
}

/** Members that had the same state when synchronization began: a side of a partition, or those who stayed together. */
export interface Branch<S> {
  /** Ascending. */
  readonly nodes: readonly number[];
  /** Whether the very last ring of one of them was quorate. The order of the branches also accounts for earlier rings. */
  readonly quorate: boolean;
  /**
   * Since when its state has been that of a quorate ring, in milliseconds since 1970. The sides of a partition have the same; nodes
   * that were restarted while nobody who had the state could be reached have a later one than who has it still. Undefined: it
   * never was, or not all members know this rule.
   */
  readonly since?: number | undefined;
  /** The runs of the engines of `nodes`. Undefined: not all members know the rules that need it. */
  readonly runs?: ReadonlyMap<number, number>;
  readonly state: S;
}

/** What all members know at the end of synchronization, the same on each. */
export interface TransferResult<S> {
  readonly ringId: RingId;
  /** Of the ring. */
  readonly members: readonly number[];
  /** By node id, ascending. */
  readonly participants: ReadonlyMap<number, Participant>;
  /** The most recently quorate first, then the largest, then that with the lowest node id. Empty: nobody had any state. */
  readonly branches: readonly Branch<S>[];
  /** The times that each branch awaits; undefined: its times are this node's. */
  readonly deadlines: readonly (readonly Deadline[] | undefined)[];
  /** The position of this node's own branch; undefined: its engine was new, or its branch could not be sent. */
  readonly own: number | undefined;
  /** The most ordered messages that a member has handled. */
  readonly sequence: number;
  /** The newest generation of the service's rules that all participants know. */
  readonly generation: number;
}

/** What the transfer asks of the engine. */
export interface TransferSource<S> {
  readonly nodeId: number;
  readonly run: number;
  readonly sequence: number;
  readonly state: S;
  readonly expiries: Expiries;
  /** Whether the last ring that was synchronized was quorate at its end. */
  readonly quorate: boolean;
  readonly generation: number;
  /** Nothing has happened to the state since it began, and nothing is in it. */
  readonly isUntouched: boolean;
  /** Milliseconds since 1970. */
  readonly epochMs: number;
  /** The transfer may be finished after synchronization. */
  readonly mayCatchUp: boolean;
  /** See `Hello`. */
  readonly resends: boolean;
  /** Whether a member of the ring may have the service. */
  hasService(node: number): boolean;
  announcement(): Uint8Array;
  /** The state as records of any length. It is read a few at a time; the state does not change meanwhile. */
  snapshot(): Iterable<Uint8Array>;
  /** An empty state to load another branch into. */
  stage(): S;
  /** Adds one record of a snapshot to a stage. */
  load(stage: S, record: Uint8Array): void;
  multicastHello(body: Uint8Array): boolean;
  multicastChunk(body: Uint8Array): boolean;
}

/** Chunks that are sent in one go: the ring's other work goes on between. Synchronization waits for one batch only. */
const BATCH_CHUNKS = 4;
/** Short records take longer to make than to send: a batch ends after so many. */
const BATCH_RECORDS = 500;

const NO_CONTENT: ChunkContent = { records: [], cut: false, last: false, deadlines: false };

interface Staged<S> {
  readonly sender: number;
  /** Undefined: this node's own lineage, nothing needs loading. */
  readonly state: S | undefined;
  readonly deadlines: Deadline[];
  /** The beginning of a record that was cut. */
  cut: Uint8Array[];
  complete: boolean;
}

/**
 * The exchange of state in synchronization. Every member says hello first; whoever's hello is the first of its lineage in
 * the order of messages sends that lineage's state, so that each state is sent once, by a member that is there. Members of
 * the lineage itself keep what they have; the others load the records as they come, aside, and use them at the end.
 *
 * Nothing is sent where all members have one lineage. A state of more than one batch is finished after synchronization (`CatchUp`),
 * unless a member runs a release that cannot do that.
 */
export class StateTransfer<S> {
  private lineage = '';
  /** See `Branch`. */
  private since: number | undefined;
  private ringId: RingId | undefined;
  private members: readonly number[] = [];
  /** Of the ring that this node was synchronized on last, at its end. */
  private quorate = false;
  private lastQuorate: QuorateRing | undefined;
  /** The ring of the last activation, until it is known to be quorate. */
  private activeRing: QuorateRing | undefined;
  private readonly hellos = new Map<number, Hello>();
  private readonly staged = new Map<string, Staged<S>>();
  private helloSent = false;
  private settled = false;
  /** What is being sent. */
  private chunks: Iterator<ChunkContent, void> | undefined;
  /** A chunk that the ring has refused. */
  private waiting: ChunkContent | undefined;
  private allSent = false;
  /** Chunks of this node that are not delivered yet. */
  private inFlight = 0;
  private drainedSent = false;
  private readonly drained = new Set<number>();

  constructor(private readonly source: TransferSource<S>) {}

  init(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    // Quorum is counted anew before the services' turn: after a synchronization that was interrupted it is the new ring's.
    if (this.settled) this.quorate = this.source.quorate;
    this.noteQuorum();
    this.activeRing = undefined;
    this.settled = false;
    this.abort();
    // A start while nobody who had the state could be reached makes no side of a partition, before something happens there.
    if (this.source.isUntouched) {
      this.lineage = '';
      this.since = undefined;
      this.lastQuorate = undefined;
    }
    // Who came along delivered the same messages; who did not may differ from now on.
    if (this.lineage !== '') this.lineage += `|${transitional.join()}`;
    this.ringId = ringId;
    this.members = members;
    // At once, so that all lineages are known when the service's turn comes.
    this.sendHello();
  }

  /** Remembers the present ring if it is quorate now: quorum may be lost before the ring ends. */
  noteQuorum(): void {
    if (this.activeRing === undefined || !this.source.quorate) return;
    this.lastQuorate = this.activeRing;
    this.activeRing = undefined;
  }

  /** The service's turn in synchronization. False while something is left to send in it. */
  process(): boolean {
    if (!this.helloSent) this.sendHello();
    if (!this.hellos.has(this.source.nodeId)) return false;
    if (!this.hasToSend) return true;
    const allKnown = this.members.every((node) => this.hellos.has(node) || !this.source.hasService(node));
    if (allKnown && [...this.hellos.values()].every(({ lineage }) => lineage === this.lineage)) {
      return this.send({ ...NO_CONTENT, last: true });
    }
    this.sendBatch();
    return this.allSent || (allKnown && this.allCatchUp);
  }

  /** At the end of the service's turn, the same on all members: whether activation has to wait for `isCaughtUp`. */
  get needsCatchUp(): boolean {
    return this.allCatchUp && (!this.allComplete || [...this.hellos.values()].some(({ resends }) => resends));
  }

  /** Sends the next batch of a catch-up, once the last one is delivered. False: the ring's queue is full. */
  resume(): boolean {
    if (this.ringId === undefined) return true;
    this.drainedSent ||= this.source.multicastChunk(Chunk.encode({ ...this.ring(), ...NO_CONTENT, drained: true }));
    return this.drainedSent && (!this.hasToSend || this.inFlight > 0 || this.sendBatch());
  }

  get isCaughtUp(): boolean {
    return (
      this.ringId !== undefined && this.allComplete && [...this.hellos.keys()].every((node) => this.drained.has(node))
    );
  }

  /** A hello has come. */
  hello(message: Uint8Array, sender: number): void {
    const hello = Hello.decode(message);
    if (!this.isOfRing(hello) || !this.members.includes(sender) || this.hellos.has(sender)) return;
    this.hellos.set(sender, hello);
    const { lineage } = hello;
    if (lineage === '' || this.staged.has(lineage)) return;
    const state = lineage === this.lineage ? undefined : this.source.stage();
    this.staged.set(lineage, { sender, state, deadlines: [], cut: [], complete: false });
  }

  /** A chunk has come. Throws when it cannot be loaded: this node could not have the others' state then. */
  chunk(message: Uint8Array, sender: number): void {
    const chunk = Chunk.decode(message);
    const lineage = this.hellos.get(sender)?.lineage ?? '';
    const staged = this.staged.get(lineage);
    if (!this.isOfRing(chunk)) return;
    if (chunk.drained) return void this.drained.add(sender);
    if (staged?.sender !== sender) return;
    if (sender === this.source.nodeId) this.inFlight--;
    if (chunk.last) staged.complete = true;
    if (staged.state === undefined) return;
    chunk.records.forEach((record, index) => {
      if (chunk.cut && index === chunk.records.length - 1) {
        staged.cut.push(record);
        return;
      }
      const whole = staged.cut.length === 0 ? record : concat([...staged.cut, record]);
      staged.cut = [];
      try {
        if (chunk.deadlines) staged.deadlines.push(this.source.expiries.read(whole));
        else this.source.load(staged.state!, whole);
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        throw new Error(`node ${sender} sent state that cannot be loaded: ${why}`, { cause: error });
      }
    });
  }

  /** Every member has sent what it has. Throws when this node needs a state that its sender failed to send. */
  activate(): TransferResult<S> {
    const ringId = this.ringId!;
    const participants = new Map(
      [...this.hellos].sort(([a], [b]) => a - b).map(([node, { run, announcement }]) => [node, { run, announcement }]),
    );
    const nodesOf = (lineage: string): number[] =>
      [...participants.keys()].filter((node) => this.hellos.get(node)!.lineage === lineage);
    const hellos = [...this.hellos.values()];
    const allKnow = hellos.every(({ now }) => now > 0);
    const earliest = (nodes: readonly number[]): number | undefined =>
      smallest(nodes.map((node) => this.hellos.get(node)!.since));
    const allTrack = hellos.every(({ catchesUp }) => catchesUp);
    const lastQuorateOf = (nodes: readonly number[]): QuorateRing | undefined =>
      latestRing(nodes.map((node) => quorateRingOf(this.hellos.get(node)!)));
    const unordered = [...this.staged]
      .filter(([, staged]) => staged.complete)
      .map(([lineage, { state = this.source.state, deadlines }]) => ({
        lineage,
        nodes: nodesOf(lineage),
        quorate: nodesOf(lineage).some((node) => this.hellos.get(node)!.quorate),
        ...(allKnow && {
          since: earliest(nodesOf(lineage)),
          runs: new Map(nodesOf(lineage).map((node) => [node, this.hellos.get(node)!.run])),
        }),
        ...(allTrack && { lastQuorate: lastQuorateOf(nodesOf(lineage)) }),
        state,
        deadlines,
      }));
    const branches = inMergeOrder(unordered);
    const position = branches.findIndex((branch) => branch.lineage === this.lineage);
    const own = position < 0 ? undefined : position;
    const deadlines = branches.map((branch, index) => (index === own ? undefined : branch.deadlines));
    if (branches.length === 0 && this.staged.size > 0 && this.lineage === '') {
      throw new Error('the member that had the state failed while it sent it; restart the service on this node');
    }
    const sequence = Math.max(...hellos.map((hello) => hello.sequence));
    const generation = Math.min(...hellos.map((hello) => hello.generation));
    const begins = this.source.quorate ? smallest(hellos.map(({ now }) => now || undefined)) : undefined;
    const since = earliest([...participants.keys()]) ?? begins;
    const { members } = this;
    this.lastQuorate = lastQuorateOf([...participants.keys()]);
    this.activeRing = { seq: ringId.seq, members };
    this.abort();
    this.lineage = formatRingId(ringId);
    this.since = since;
    this.settled = true;
    return { ringId, members, participants, branches, deadlines, own, sequence, generation };
  }

  /** Forgets what was collected. */
  abort(): void {
    this.ringId = undefined;
    this.hellos.clear();
    this.staged.clear();
    this.helloSent = false;
    this.chunks = undefined;
    this.waiting = undefined;
    this.allSent = false;
    this.inFlight = 0;
    this.drainedSent = false;
    this.drained.clear();
  }

  private get hasToSend(): boolean {
    return !this.allSent && this.staged.get(this.lineage)?.sender === this.source.nodeId;
  }

  private get allCatchUp(): boolean {
    return this.source.mayCatchUp && [...this.hellos.values()].every(({ catchesUp }) => catchesUp);
  }

  private get allComplete(): boolean {
    return [...this.staged.values()].every(({ complete }) => complete);
  }

  private sendHello(): void {
    const { source, lineage, quorate, since, lastQuorate } = this;
    const { run, sequence, generation, epochMs: now, resends } = source;
    const hello = Hello.encode({
      ...this.ring(),
      ...{ run, lineage, sequence, quorate, announcement: source.announcement(), generation, now, resends },
      ...(since !== undefined && { since }),
      catchesUp: true,
      quorateSeq: lastQuorate?.seq ?? 0,
      quorateMembers: [...(lastQuorate?.members ?? [])],
    });
    this.helloSent = source.multicastHello(hello);
  }

  /** False: the ring's queue is full. */
  private sendBatch(): boolean {
    const { source } = this;
    this.chunks ??= chunksOf(source.snapshot(), source.expiries.records());
    let records = 0;
    for (let sent = 0; sent < BATCH_CHUNKS && records < BATCH_RECORDS && !this.allSent; sent++) {
      this.waiting ??= this.chunks.next().value!;
      if (!this.send(this.waiting)) return false;
      records += this.waiting.records.length;
      this.waiting = undefined;
    }
    return true;
  }

  private send(content: ChunkContent): boolean {
    if (!this.source.multicastChunk(Chunk.encode({ ...this.ring(), ...content, drained: false }))) return false;
    this.inFlight++;
    this.allSent = content.last;
    return true;
  }

  private ring(): { representative: number; seq: number } {
    return { representative: this.ringId!.representative, seq: this.ringId!.seq };
  }

  private isOfRing({ representative, seq }: { representative: number; seq: number }): boolean {
    return this.ringId !== undefined && this.ringId.representative === representative && this.ringId.seq === seq;
  }
}

function quorateRingOf({ quorateSeq: seq, quorateMembers: members }: Hello): QuorateRing | undefined {
  return seq === 0 ? undefined : { seq, members };
}

function smallest(numbers: readonly (number | undefined)[]): number | undefined {
  const known = numbers.filter((one) => one !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
