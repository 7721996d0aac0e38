import { invariant } from '../base/invariant.js';
import { formatRingId, sameRing } from '../base/ring.js';
import type { RingId } from '../base/ring.js';
import type { PluginContext } from '../host/plugin.js';
import { inMergeOrder, latestRing } from './branch-order.js';
import type { QuorateRing } from './branch-order.js';
import { Fn } from './engine-wire.js';
import type { Deadline } from './expiries.js';
import type { MemoryMode } from './memory-mode.js';
import { Hello } from './messages.proto.js';
import type { Chunk } from './messages.proto.js';
import type { EnginePort } from './mode.js';
import { Rejoin } from './quorum/rejoin.js';
import type { Rejoined, Side } from './quorum/rejoin.js';
import { blocksOf, encoded } from './snapshot-blocks.js';
import type { Block, SnapshotRecord } from './snapshot-blocks.js';
import { NO_CONTENT, chunksOf, encodeChunk, loadFrom, wholeRecords } from './snapshot-chunks.js';
import type { ChunkContent } from './snapshot-chunks.js';
import { SnapshotDelta, indexOf, listsOf } from './snapshot-delta.js';
import { TransferWindow } from './transfer-window.js';

/** A member of the ring that has the service. */
export interface Participant {
  /** The incarnation of the member's engine. */
  readonly run: number;
  /** Service-specific data about the member. */
  readonly announcement: Uint8Array;
}

/** Members that had the same state when synchronization began, such as one side of a partition. */
export interface Branch<S> {
  /** Ascending. */
  readonly nodes: readonly number[];
  /** Whether the most recent ring of one of the nodes was quorate. The order of the branches also accounts for earlier rings. */
  readonly quorate: boolean;
  /**
   * When the state first belonged to a quorate ring, in milliseconds since 1970. All sides of a partition have the same value. Nodes
   * that restarted while no holder of the state was reachable have a later value than those holders. Undefined if the state was never
   * quorate, or if not all members know this rule.
   */
  readonly since?: number | undefined;
  /** The runs of the engines of `nodes`. Undefined: not all members know the rules that need it. */
  readonly runs?: ReadonlyMap<number, number>;
  readonly state: S;
}

/** The result of a state transfer. */
export interface TransferResult<S> {
  readonly ringId: RingId;
  /** All members of the ring. */
  readonly members: readonly number[];
  /** By node id, ascending. */
  readonly participants: ReadonlyMap<number, Participant>;
  /** The most recently quorate first, then the largest, then the one with the lowest node id. Empty if no member had state. */
  readonly branches: readonly Branch<S>[];
  /** The merged state, if `mergeInSteps` has produced it during a catch-up. */
  readonly merged: S | undefined;
  /** The deadlines of each branch. Undefined for this node's own branch. */
  readonly deadlines: readonly (Deadline[] | undefined)[];
  /** The index of this node's branch. Undefined if its engine was new, or its branch could not be sent. */
  readonly own: number | undefined;
  /** The highest number of ordered messages that any member has handled. */
  readonly sequence: number;
  /** The newest generation of the service's rules that all participants know. */
  readonly generation: number;
  /** Set if the members without state have yet to fetch it. On those, the only branch and its deadlines are still empty. */
  readonly join: JoinRoles | undefined;
  readonly rejoined: Rejoined | undefined;
  readonly hellos: ReadonlyMap<number, Hello>;
}

export interface JoinRoles {
  readonly donor: number;
  readonly joiners: readonly number[];
}

const NS_IN_MS = 1_000_000n;

/** Chunks per batch. The ring does other work between batches, and synchronization waits for one batch only. */
const BATCH_CHUNKS = 4;
/** Records per batch. Short records take longer to encode than to send. */
const BATCH_RECORDS = 500;

/** The result of a catch-up step: continue at once, or wait for the next message. */
type Step = 'more' | 'wait';

interface Staged<S> {
  readonly sender: number;
  /** Undefined for this node's own lineage, which needs no loading. */
  readonly state: S | undefined;
  readonly deadlines: Deadline[];
  /** The leading fragments of a record that spans chunks. */
  cut: Uint8Array[];
  /** Undefined: the sender sends its whole snapshot. */
  delta?: SnapshotDelta<S>;
  complete: boolean;
}

type StagedBranch<S> = Branch<S> & Side & { readonly deadlines: Deadline[] };

/**
 * State transfer in synchronization. Every member first multicasts a hello. The member whose hello is ordered first within a lineage
 * sends that lineage's state, so each state is sent once, by a live member. Members of that lineage keep their state. The others load
 * the records into a stage as they arrive, and use it at activation.
 *
 * Nothing is sent if all members have the same lineage. A state of more than one batch is left for after synchronization: to a `Join`
 * if it is the only one, and otherwise to a `CatchUp`, unless a member runs a release that cannot do that. A merge sends only the parts
 * that differ (`SnapshotDelta`).
 */
export class StateTransfer<S> {
  private lineage = '';
  /** See `Branch`. */
  private since: number | undefined;
  private ringId: RingId | undefined;
  private members: readonly number[] = [];
  /** Whether this node's last synchronized ring was quorate at its end. */
  private quorate = false;
  private lastQuorate: QuorateRing | undefined;
  /** The ring of the last activation, until it is known to be quorate. */
  private activeRing: QuorateRing | undefined;
  private readonly hellos = new Map<number, Hello>();
  private readonly staged = new Map<string, Staged<S>>();
  private helloSent = false;
  private settled = false;
  /** The chunks that this node is sending. */
  private chunks: Iterator<ChunkContent, void> | undefined;
  /** A chunk that the ring has refused. */
  private waiting: ChunkContent | undefined;
  private allSent = false;
  /** Chunks of this node that are not delivered yet. */
  private inFlight = 0;
  /** Only in a catch-up, beside which the other services run. */
  private window: TransferWindow | undefined;
  /** This node's part of a catch-up. */
  private steps: Iterator<Step, void> | undefined;
  /** Messages of a catch-up that hold no state and are not sent yet. */
  private control: Partial<Chunk>[] = [];
  private merged: S | undefined;
  /** The members without state will fetch it. */
  private isJoin = false;
  private rejoin: Rejoin | undefined;
  /** While this node fetches a state in place of its own: returns to that one, which is better than none. */
  private restoreLineage: (() => void) | undefined;
  private readonly ready = new Set<number>();
  /** Bytes of all members' messages in this transfer so far. */
  bytes = 0;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: EnginePort<S>,
    private readonly source: Pick<
      MemoryMode<S>,
      'sequence' | 'expiries' | 'isUntouched' | 'mayCatchUp' | 'resends' | 'quorum'
    >,
  ) {}

  init(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    // Quorum is recalculated before the services synchronize, so after an interrupted synchronization it describes the new ring.
    if (this.settled) this.quorate = this.ranksAsQuorate;
    this.noteQuorum();
    this.activeRing = undefined;
    this.settled = false;
    this.abort();
    // A node that started while no holder of the state was reachable is not a side of a partition until its state changes.
    if (this.source.isUntouched) this.forgetLineage();
    // Surviving members delivered the same messages. The others may have diverged.
    if (this.lineage !== '') this.lineage += `|${transitional.join()}`;
    this.ringId = ringId;
    this.members = members;
    // Sent at once, so that all lineages are known when the service's turn comes.
    this.sendHello();
  }

  get hasStateSetAside(): boolean {
    return this.restoreLineage !== undefined;
  }

  /** The engine uses the state of the last activation. */
  adopted(): void {
    this.restoreLineage = undefined;
  }

  /** The ring has ended before this node has fetched the state. */
  abandonJoin(): void {
    this.forgetLineage();
    this.restoreLineage?.();
  }

  /** This node has no state. */
  private forgetLineage(): void {
    this.lineage = '';
    this.since = this.lastQuorate = this.activeRing = undefined;
  }

  /** Records the current ring if it is quorate now, because quorum may be lost before the ring ends. */
  noteQuorum(): void {
    if (this.activeRing === undefined || !this.ranksAsQuorate) return;
    this.lastQuorate = this.activeRing;
    this.activeRing = undefined;
  }

  /** Runs the service's turn in synchronization. Returns false while there is more to send in it. */
  process(): boolean {
    if (!this.helloSent) this.sendHello();
    if (!this.hellos.has(this.context.nodeId)) return false;
    if (!this.hasToSend) return true;
    const { allKnown } = this;
    if (allKnown && [...this.hellos.values()].every(({ lineage }) => lineage === this.lineage)) {
      return this.send({ ...NO_CONTENT, last: true });
    }
    if (allKnown && this.mayJoin && !this.fitsInBatch) return this.multicast({ join: {} });
    if (allKnown && this.chunks === undefined && this.mayCompare && !this.fitsInBatch) {
      return this.multicast({ blocks: { digests: new Uint8Array(0), counts: [], last: false } });
    }
    this.chunks ??= this.chunksWith(this.snapshot());
    this.sendBatch(this.chunks);
    return this.allSent || (allKnown && this.allCatchUp);
  }

  /** Call it at the end of the service's turn, when all members have the same hellos. */
  considerRejoin(): void {
    if (this.allCatchUp && [...this.hellos.values()].every(({ history }) => history !== undefined))
      this.rejoin = Rejoin.of(this.branches([...this.staged]));
  }

  /** At the end of the service's turn, the same on all members: whether activation has to wait for `isCaughtUp`. */
  get needsCatchUp(): boolean {
    if (this.isJoin) return false;
    if (this.rejoin !== undefined) return true;
    return this.allCatchUp && (!this.allComplete || [...this.hellos.values()].some(({ resends }) => resends));
  }

  /** Runs one step of a catch-up. Returns true if the next step need not wait for a message. */
  step(): boolean {
    if (this.ringId === undefined) return false;
    this.steps ??= this.catchUp();
    return this.steps.next().value === 'more';
  }

  /** Sends the next batch of a catch-up, once the last one is delivered. Returns false if the ring's queue is full. */
  resume(): boolean {
    while (this.control.length > 0) {
      if (!this.multicast(this.control[0]!)) return false;
      this.control.shift();
    }
    if (this.rejoin !== undefined && this.rejoin.isAccepted !== false) return true;
    this.window ??= new TransferWindow(this.context.clock, BATCH_CHUNKS);
    return this.chunks === undefined || this.inFlight > 0 || this.sendBatch(this.chunks, this.window.size);
  }

  /** The members of this transfer by the state that they have, those without one under ''. */
  get lineages(): Map<string, number[]> {
    const lineages = new Map<string, number[]>();
    for (const [node, { lineage }] of this.hellos) lineages.set(lineage, [...(lineages.get(lineage) ?? []), node]);
    return lineages;
  }

  get isCaughtUp(): boolean {
    return this.ringId !== undefined && [...this.hellos.keys()].every((node) => this.ready.has(node));
  }

  hello(hello: Hello, sender: number): void {
    if (!this.isOfRing(hello) || !this.members.includes(sender) || this.hellos.has(sender)) return;
    this.hellos.set(sender, hello);
    const { lineage } = hello;
    if (lineage === '' || this.staged.has(lineage)) return;
    const state = lineage === this.lineage ? undefined : this.engine.stage();
    this.staged.set(lineage, { sender, state, deadlines: [], cut: [], complete: false });
  }

  /** Throws if the chunk cannot be loaded, because this node would then differ from the others. */
  chunk(chunk: Chunk, length: number, sender: number): void {
    const lineage = this.hellos.get(sender)?.lineage ?? '';
    const staged = this.staged.get(lineage);
    if (!this.isOfRing(chunk)) return;
    this.bytes += length;
    if (chunk.ready) return void this.ready.add(sender);
    if (chunk.request !== undefined) {
      const { node, missing } = chunk.request;
      return this.staged.get(this.hellos.get(node)?.lineage ?? '')?.delta?.request(sender, missing);
    }
    if (staged?.sender !== sender) return;
    if (chunk.join !== undefined) return this.leaveToJoin(lineage);
    if (chunk.rejoin !== undefined) {
      this.rejoin?.receive(chunk.rejoin, sender);
      if (this.rejoin?.isAccepted === true) this.discardLeftOut(this.rejoin);
      return;
    }
    if (chunk.blocks !== undefined) {
      const others = [...this.hellos].filter(([, hello]) => hello.lineage !== lineage);
      staged.delta ??= new SnapshotDelta(new Set(others.map(([node]) => node)));
      return staged.delta.list(chunk.blocks);
    }
    if (sender === this.context.nodeId) {
      this.inFlight--;
      this.window?.delivered();
    }
    if (chunk.last) staged.complete = true;
    if (staged.state === undefined) return;
    for (const whole of wholeRecords(chunk, staged.cut)) {
      if (staged.delta !== undefined && !chunk.deadlines) staged.delta.add(whole);
      else this.load(staged, whole, chunk.deadlines);
    }
  }

  /** Called when every member has sent its state. Throws if this node needs a state that its sender failed to send. */
  activate(): TransferResult<S> {
    const ringId = this.ringId!;
    const participants = new Map(
      [...this.hellos].sort(([a], [b]) => a - b).map(([node, { run, announcement }]) => [node, { run, announcement }]),
    );
    const hellos = [...this.hellos.values()];
    const branches = this.branches();
    const position = branches.findIndex((branch) => branch.lineage === this.lineage);
    const own = position < 0 ? undefined : position;
    const deadlines = branches.map((branch, index) => (index === own ? undefined : branch.deadlines));
    if (branches.length === 0 && this.staged.size > 0 && this.lineage === '') {
      throw new Error('the member that had the state failed while it sent it; restart the service on this node');
    }
    const sequence = Math.max(...hellos.map((hello) => hello.sequence));
    const generation = Math.min(...hellos.map((hello) => hello.generation));
    const begins = this.wasQuorate ? smallest(hellos.map(({ now }) => now || undefined)) : undefined;
    const since = smallest(hellos.map((hello) => hello.since)) ?? begins;
    const { members, merged } = this;
    const join = this.isJoin ? this.joinRoles : undefined;
    const rejoined = this.rejoin?.isAccepted === true ? this.rejoin.result : undefined;
    const roles = { join, rejoined, hellos: new Map(this.hellos) };
    if (rejoined?.nodes.includes(this.context.nodeId) === true) this.setStateAside();
    this.lastQuorate = latestRing(hellos.map(quorateRingOf));
    this.activeRing = { seq: ringId.seq, members };
    this.abort();
    this.lineage = formatRingId(ringId);
    this.since = since;
    this.settled = true;
    return { ringId, members, participants, branches, merged, deadlines, own, sequence, generation, ...roles };
  }

  /** Discards everything collected for the current ring. */
  abort(): void {
    this.ringId = undefined;
    this.hellos.clear();
    this.staged.clear();
    this.helloSent = false;
    this.chunks = undefined;
    this.waiting = undefined;
    this.allSent = false;
    this.inFlight = 0;
    this.window = undefined;
    this.steps = undefined;
    this.control = [];
    this.merged = undefined;
    this.isJoin = false;
    this.rejoin = undefined;
    this.ready.clear();
    this.bytes = 0;
  }

  private leaveToJoin(lineage: string): void {
    const { sender, state: partial } = this.staged.get(lineage)!;
    this.isJoin = true;
    // The sender may have begun with its state before it knew all members.
    const state = partial === undefined ? undefined : this.engine.stage();
    this.staged.set(lineage, { sender, state, deadlines: [], cut: [], complete: true });
  }

  /** From here on, those members count as having no state. */
  private discardLeftOut({ kept, leftOut }: Rejoin): void {
    for (const { lineage, nodes } of leftOut) {
      this.staged.delete(lineage);
      for (const node of nodes) this.hellos.set(node, { ...this.hellos.get(node)!, lineage: '' });
    }
    if (!this.staged.get(kept.lineage)!.complete) this.leaveToJoin(kept.lineage);
  }

  private setStateAside(): void {
    const { lineage, since, lastQuorate } = this;
    this.restoreLineage = () => {
      [this.lineage, this.since, this.lastQuorate] = [lineage, since, lastQuorate];
      this.quorate = this.settled = false;
    };
  }

  private branches(staged = [...this.staged].filter(([, { complete }]) => complete)): StagedBranch<S>[] {
    const allKnow = [...this.hellos.values()].every(({ now }) => now > 0);
    const allTrack = [...this.hellos.values()].every(({ catchesUp }) => catchesUp);
    return inMergeOrder(
      staged.map(([lineage, { sender, state = this.engine.state(), deadlines }]) => {
        invariant(this.hellos.get(sender)?.lineage === lineage, 'a state comes from a member of its lineage', sender);
        const members = [...this.hellos].filter(([, hello]) => hello.lineage === lineage).sort(([a], [b]) => a - b);
        const hellos = members.map(([, hello]) => hello);
        return {
          ...{ lineage, sender, hellos },
          nodes: members.map(([node]) => node),
          quorate: hellos.some(({ quorate }) => quorate),
          ...(allKnow && {
            since: smallest(hellos.map(({ since }) => since)),
            runs: new Map(members.map(([node, { run }]) => [node, run])),
          }),
          ...(allTrack && { lastQuorate: latestRing(hellos.map(quorateRingOf)) }),
          state,
          deadlines,
        };
      }),
    );
  }

  /** Changes nothing but the stages, so that a new ring can abandon it after any step. */
  private *catchUp(): Generator<Step, void> {
    const { rejoin, engine, context } = this;
    if (rejoin !== undefined) {
      yield* rejoin.negotiate(context.nodeId, engine.state(), engine.rejoinRules(), (one) => this.control.push(one));
      if (rejoin.isAccepted === true) return void this.control.push({ ready: true });
    }
    for (const [staged, records] of yield* this.compare()) {
      for (const record of records) {
        if (record === undefined) {
          if (staged.complete) throw new Error(`node ${staged.sender} sent fewer records than it had listed`);
          yield 'wait';
          continue;
        }
        if ('content' in record) record.loadInto(staged.state!);
        else this.load(staged, record, false);
        yield 'more';
      }
    }
    while (!this.allComplete) yield 'wait';
    const merge = this.staged.size > 1 ? this.engine.mergeInSteps(this.branches()) : undefined;
    if (merge !== undefined) {
      let step = merge.next();
      for (; step.done !== true; step = merge.next()) yield 'more';
      this.merged = step.value;
    }
    this.control.push({ ready: true });
  }

  /** Exchanges the lists of blocks and the requests. Returns the snapshots that this node has to load. */
  private *compare(): Generator<Step, [Staged<S>, Iterable<SnapshotRecord<S> | undefined>][]> {
    const own = this.hasToSend ? this.staged.get(this.lineage)!.delta : undefined;
    const others = [...this.staged.values()].filter(({ delta, state }) => delta !== undefined && state !== undefined);
    if (own === undefined && others.length === 0) return [];
    const blocks: Block<S>[] = [];
    for (const block of blocksOf(this.snapshot())) {
      blocks.push(block);
      yield 'more';
    }
    if (own !== undefined) for (const list of listsOf(blocks)) this.control.push({ blocks: list });
    const index = indexOf(blocks);
    for (const { delta, sender } of others) {
      while (!delta!.listed) yield 'wait';
      this.control.push({ request: { node: sender, missing: delta!.missingIn(index) } });
    }
    while (own?.allRequested === false || others.some(({ delta }) => !delta!.allRequested)) yield 'wait';
    if (own !== undefined) this.chunks = this.chunksWith(own.requestedOf(blocks));
    return others.map((staged) => [staged, staged.delta!.records(index)]);
  }

  /** Whether the last ring that was synchronized was quorate at its end. */
  private get wasQuorate(): boolean {
    return this.context.quorum.wasQuorate ?? this.context.quorum.quorate;
  }

  /** See `QuorumView.isProvisional`. The hello carries only the result, so members of all releases rank the branches alike. */
  private get ranksAsQuorate(): boolean {
    if (this.source.quorum?.mayRankAsQuorate === false) return false;
    return this.wasQuorate && (this.lastQuorate !== undefined || this.context.quorum.isProvisional !== true);
  }

  /** The records are read incrementally, and the state does not change meanwhile. */
  private snapshot(): Iterable<SnapshotRecord<S>> {
    const generation = this.allKnown ? Math.min(...[...this.hellos.values()].map((hello) => hello.generation)) : 0;
    return this.engine.snapshot(this.engine.state(), generation);
  }

  /** Every member that has the service has sent its hello. */
  private get allKnown(): boolean {
    const lacksService = (node: number): boolean => this.context.ring.servicesOf?.(node)?.has(this.engine.id) === false;
    return this.members.every((node) => this.hellos.has(node) || lacksService(node));
  }

  private chunksWith(records: Iterable<SnapshotRecord<S>>): Generator<ChunkContent, void> {
    return chunksOf(encoded(records), this.source.expiries.records());
  }

  private load(staged: Staged<S>, record: Uint8Array, isDeadline: boolean): void {
    loadFrom(staged.sender, () => {
      if (isDeadline) staged.deadlines.push(this.source.expiries.read(record));
      else this.engine.load(staged.state!, record);
    });
  }

  /** A holder's retransmissions need the barrier of a catch-up. Those of a joiner wait until it has the state. */
  private get mayJoin(): boolean {
    const hellos = [...this.hellos.values()];
    const isSimple = hellos.every(({ fetches, lineage, resends }) => fetches && (lineage === '' || !resends));
    return this.allCatchUp && this.staged.size === 1 && isSimple;
  }

  /** The donor's clients wait while it copies its state. */
  private get joinRoles(): JoinRoles {
    const holders = [...this.hellos].filter(([, { lineage }]) => lineage !== '');
    const [donor] = holders.sort(([a, one], [b, other]) => one.clients - other.clients || a - b)[0]!;
    return { donor, joiners: (this.lineages.get('') ?? []).sort((a, b) => a - b) };
  }

  /** A member without state needs all of it anyway. */
  private get mayCompare(): boolean {
    return this.allCatchUp && [...this.hellos.values()].every(({ lineage }) => lineage !== '');
  }

  /** Such a small state is quicker to send than to compare. */
  private get fitsInBatch(): boolean {
    let [chunks, records] = [0, 0];
    for (const chunk of this.chunksWith(this.snapshot())) {
      records += chunk.records.length;
      if (!chunk.last && (++chunks >= BATCH_CHUNKS || records >= BATCH_RECORDS)) return false;
    }
    return true;
  }

  private get hasToSend(): boolean {
    return !this.allSent && this.staged.get(this.lineage)?.sender === this.context.nodeId;
  }

  private get allCatchUp(): boolean {
    return this.source.mayCatchUp && [...this.hellos.values()].every(({ catchesUp }) => catchesUp);
  }

  private get allComplete(): boolean {
    return [...this.staged.values()].every(({ complete }) => complete);
  }

  private sendHello(): void {
    const { context, engine, lineage, quorate, since, lastQuorate } = this;
    const { run, generation } = engine;
    const { sequence, resends, quorum } = this.source;
    const now = Number(context.machine.epochNs() / NS_IN_MS);
    const hello = Hello.encode({
      ...this.ringId!,
      ...{ run, lineage, sequence, quorate, announcement: engine.announcement(), generation, now, resends },
      ...(since !== undefined && { since }),
      ...(quorum && { history: quorum.history }),
      catchesUp: true,
      fetches: true,
      clients: engine.clients.byOwner.size,
      quorateSeq: lastQuorate?.seq ?? 0,
      quorateMembers: [...(lastQuorate?.members ?? [])],
    });
    this.helloSent = context.ring.multicast(Fn.HELLO, [hello]);
  }

  /** Returns false if the ring's queue is full. */
  private sendBatch(chunks: Iterator<ChunkContent, void>, size = BATCH_CHUNKS): boolean {
    let records = 0;
    for (let sent = 0; sent < size && records < BATCH_RECORDS && !this.allSent; sent++) {
      this.waiting ??= chunks.next().value!;
      if (!this.send(this.waiting)) return false;
      records += this.waiting.records.length;
      this.waiting = undefined;
    }
    return true;
  }

  private send(content: ChunkContent): boolean {
    if (!this.multicast(content)) return false;
    this.inFlight++;
    this.allSent = content.last;
    return true;
  }

  private multicast(content: Partial<Chunk>): boolean {
    return this.context.ring.multicast(Fn.CHUNK, [encodeChunk(this.ringId!, content)]);
  }

  private isOfRing(message: RingId): boolean {
    return this.ringId !== undefined && sameRing(this.ringId, message);
  }
}

function quorateRingOf({ quorateSeq: seq, quorateMembers: members }: Hello): QuorateRing | undefined {
  return seq === 0 ? undefined : { seq, members };
}

function smallest(numbers: readonly (number | undefined)[]): number | undefined {
  const known = numbers.filter((one) => one !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
