import {
  LATER,
  ReplicatedEngine,
  first,
  formatRingId,
  nodeOfOwner,
  openKey,
  runOfOwner,
  turnsOf,
  finishSteps,
} from 'chorale/sdk/engine';
import { SaError, SaErrorCode, attempt, invalid, isTime, keyBytes, printableName } from 'chorale/sdk/library';
import type {
  Activation,
  Branch,
  Configuration,
  OrderedContext,
  OwnerId,
  PluginContext,
  ReplyTo,
  SnapshotRecord,
  Steps,
  Turns,
} from 'chorale/sdk/engine';
import type { Nothing, Operation, SaErrorName } from 'chorale/sdk/library';
import { checkRetention } from './attributes.js';
import { ElementError, idKey } from './checkpoint.js';
import type { Checkpoint } from './checkpoint.js';
import { concatInSteps } from './copy.js';
import { HeldReplies } from './held-replies.js';
import { LocalReads } from './local-reads.js';
import { viewInSteps } from './long-vector.js';
import type { Vector } from './long-vector.js';
import { mergeSpaces } from './merge.js';
import type { MergedSpace } from './merge.js';
import type * as proto from './messages.proto.js';
import {
  ANY_TOTAL,
  OpenFlags,
  Operations,
  PART_BYTES,
  SERVICE,
  STAMPS_IN_ORDER,
  SectionsChosen,
  UNITES,
  WAITS_FOR_ACTIVE,
  replaced,
} from './operations.js';
import { ReadRouting } from './read-routing.js';
import type { Writers } from './read-routing.js';
import { RecordLoader, fromWire, recordsOf, stableRecordsOf, toWire } from './records.js';
import type { Section } from './section.js';
import { CheckpointSpace } from './space.js';
import type { Opened } from './space.js';

const DONE: proto.WriteReply = { error: SaErrorCode.OK, element: 0 };

/** The estimated memory of a read that waits, without its request. */
const WAITING_READ_BYTES = 512;

type Query<Q, R> = (request: Q, owner: OwnerId) => Steps<R | typeof LATER>;
type Handler<Q, R> = (request: Q, context: OrderedContext) => R | typeof LATER;
type LongHandler<Q, R> = (request: Q, context: OrderedContext) => Steps<R | typeof LATER>;

/** The Checkpoint Service engine: applies client requests to the replicated checkpoints. */
export class CkptEngine extends ReplicatedEngine<CheckpointSpace> {
  readonly defersMessages = true;
  private readonly turns: Turns;
  /** Not replicated: the reads and iterations of local clients. */
  private readonly reads = new LocalReads();
  private readonly routing = new ReadRouting(this.ring.extensions?.readBarrier);
  /** Earlier releases know `synchronize`, and refuse it without any effect, since it comes from no client. */
  private readonly held = new HeldReplies((handle) => this.command(Operations.synchronize, { handle }));
  /** Handlers of the operations that change nothing, by operation. */
  private readonly queries = new Map<number, Query<never, unknown>>();
  /** Handlers for reassembled requests, by operation. */
  private readonly long = new Map<number, (body: Uint8Array, context: OrderedContext) => Steps<Uint8Array>>();
  private readonly loaders = new WeakMap<CheckpointSpace, RecordLoader>();
  /** The result of a merge that is still in progress. */
  private merged: MergedSpace | undefined;

  constructor(context: PluginContext) {
    super(context, { ...SERVICE, generation: WAITS_FOR_ACTIVE }, new CheckpointSpace());
    this.turns = turnsOf(context);
    this.adoptState();
    this.serveCheckpoints();
    this.serveSections();
    this.serveReads();
    this.serve(Operations.part, ({ transfer, data }, { owner }) => {
      this.state.transfers.part(owner, transfer, data);
      return {};
    });
    this.serveInSteps(Operations.whole, (request, to) => this.whole(request, to));
  }

  get checkpoints(): CheckpointSpace['checkpoints'] {
    return this.state.checkpoints;
  }

  /** The open count and size of each checkpoint, by name; an unlinked one also shows its id. */
  dump(limit = Infinity): unknown {
    const { checkpoints } = this.state;
    return Object.fromEntries(
      first(checkpoints.values(), limit).map((one) => [
        printableName(one.name) + (one.unlinked ? ` (${one.id})` : ''),
        one.describe(),
      ]),
    );
  }

  /** From here on, only the surviving members are guaranteed to deliver the old ring's remaining messages. */
  configurationChanged({ kind, members }: Configuration): void {
    if (kind === 'transitional') this.state.ring += `|${members.join()}`;
  }

  protected override hasStateToKeep(): boolean {
    return this.state.checkpoints.size > 0;
  }

  protected override stage(): CheckpointSpace {
    const space = new CheckpointSpace();
    this.loaders.set(space, new RecordLoader(space));
    return space;
  }

  protected override snapshot(space: CheckpointSpace): Iterable<SnapshotRecord<CheckpointSpace>> {
    return recordsOf(space, (stage) => this.loaders.get(stage)!);
  }

  protected override stableSnapshotInSteps(space: CheckpointSpace): Steps<Iterable<SnapshotRecord<CheckpointSpace>>> {
    return stableRecordsOf(space, (stage) => this.loaders.get(stage)!);
  }

  protected override load(stage: CheckpointSpace, record: Uint8Array): void {
    this.loaders.get(stage)!.load(record);
  }

  protected override merge(branches: readonly Branch<CheckpointSpace>[]): CheckpointSpace {
    return finishSteps(this.mergeInSteps(branches));
  }

  protected override *mergeInSteps(branches: readonly Branch<CheckpointSpace>[]): Generator<void, CheckpointSpace> {
    return (this.merged = yield* mergeSpaces(branches)).space;
  }

  protected override ownersGone(isGone: (owner: OwnerId) => boolean): void {
    this.adoptState();
    this.turns.inOrder(this.state.ownersGone(isGone, this.generation >= STAMPS_IN_ORDER));
  }

  protected override activated(activation: Activation): void {
    this.turns.inOrder(this.activate(activation));
  }

  private *activate({ merged, ringId }: Activation): Steps {
    this.state.ring = formatRingId(ringId);
    // A new ring may have abandoned a merge after its last step.
    const merge = merged ? this.merged : undefined;
    if (this.generation < UNITES) this.state.forgetMade();
    else for (const { checkpoint, sections } of merge?.united ?? []) checkpoint.unite(this.state.ring, sections);
    if (this.generation < ANY_TOTAL) this.state.forgetAnyTotal();
    // The partitions' timers may refer to content that the merge discarded.
    if (merged) yield* this.state.restartTimers(this.expiries, this.machine.epochNs());
    for (const { owner, handle } of merge?.replaced ?? []) this.notify(owner, replaced, { handle });
    this.merged = undefined;
  }

  protected override expired(key: string): void {
    this.state.expired(key);
  }

  protected override clientGone(owner: OwnerId): void {
    this.reads.clientGone(owner);
    this.routing.clientGone(owner);
  }

  protected override serve<Q, R>(operation: Operation<Q, R>, handle: Handler<Q, R>): void {
    super.serve(operation, (request, context) => {
      if (context.node === this.nodeId) this.routing.applied(context);
      return handle(request, context);
    });
  }

  protected override answersLocally<Q, R>(operation: Operation<Q, R>, request: Q, to: ReplyTo): boolean {
    const query = this.queries.get(operation.id) as Query<Q, R> | undefined;
    if (query === undefined) {
      this.routing.submitted(to);
      return false;
    }
    const { owner } = to;
    const opened = this.state.opens.get(openKey(owner, (request as proto.HandleRequest).handle));
    const route = opened === undefined ? 'ordered' : this.routing.route(owner, this.writersOf(opened.checkpoint));
    if (route === 'ordered') return false;
    const isRead = operation.id === Operations.read.id;
    if (route === 'now' && isRead && this.readAtOnce(opened!, request as proto.ReadRequest, to)) return true;
    const body = operation.request.encode(request);
    this.routing.afterReceived(WAITING_READ_BYTES + body.length, () =>
      this.turns.inOrder(this.answerWith(query(operation.request.view!(body), owner), operation, to)),
    );
    return true;
  }

  private writersOf(checkpoint: Checkpoint): Writers {
    if (checkpoint.writesAll) return 'safe';
    return this.generation >= WAITS_FOR_ACTIVE && this.isActiveHere(checkpoint) ? 'safe while active' : 'agreed';
  }

  private isActiveHere({ active }: Checkpoint): boolean {
    return active !== undefined && nodeOfOwner(active) === this.nodeId;
  }

  /** Answers the common read, of one short element, without steps or a copy. Returns false for any other. */
  private readAtOnce({ open, checkpoint }: Opened, { elements }: proto.ReadRequest, to: ReplyTo): boolean {
    if (elements.length !== 1 || (open.flags & OpenFlags.READ) === 0) return false;
    const data = attempt(() => checkpoint.readElement(elements[0]!, 0));
    if (data === undefined || data.length > PART_BYTES) return false;
    this.reply(to, Operations.read, { error: SaErrorCode.OK, element: 0, sizes: [data.length], data, rest: 0 });
    return true;
  }

  private *answerWith<R>(steps: Steps<R | typeof LATER>, operation: Operation<unknown, R>, to: ReplyTo): Steps {
    try {
      const reply = yield* steps;
      if (reply !== LATER) this.reply(to, operation, reply);
    } catch (thrown) {
      if (!(thrown instanceof SaError)) throw thrown;
      this.refuse(to, thrown.spec.slice('SA_AIS_'.length) as SaErrorName, thrown.advice);
    }
  }

  /** The active replica reads locally, so an agreed write from another node must not return before that replica has it. */
  private afterActiveHasIt<Q extends proto.HandleRequest, R>(
    operation: Operation<Q, R>,
    { handle }: Q,
    to: OrderedContext,
    reply: R,
  ): R | typeof LATER {
    if (to.node !== this.nodeId || this.generation < WAITS_FOR_ACTIVE) return reply;
    const checkpoint = this.state.at(to.owner, handle);
    if (checkpoint.active === undefined || this.isActiveHere(checkpoint)) return reply;
    this.held.hold(() => this.reply(to, operation, reply));
    return LATER;
  }

  private adoptState(): void {
    this.state.timers = this.expiries;
    this.state.cleanUp = (steps) => this.turns.inOrder(steps);
  }

  private *whole({ transfer, operation }: proto.WholeRequest, to: OrderedContext): Steps<proto.WholeReply> {
    const parts = this.state.transfers.take(to.owner, transfer);
    const handle = this.long.get(operation);
    if (parts === undefined || handle === undefined) throw invalid('unknown transfer or operation');
    return { reply: yield* handle(yield* concatInSteps(parts), to) };
  }

  private *write({ handle, elements }: proto.WriteRequest, { owner, node, time }: OrderedContext): Steps {
    const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
    yield* checkpoint.write(elements, time);
    checkpoint.history.changed(this.state.ring, node);
  }

  private *writeActive(request: proto.WriteRequest, to: OrderedContext): Steps<proto.WriteReply | typeof LATER> {
    return this.afterActiveHasIt(Operations.writeActive, request, to, yield* elementwise(this.write(request, to)));
  }

  private *read({ handle, elements }: proto.ReadRequest, owner: OwnerId): Steps<proto.ReadReply | typeof LATER> {
    // Only the reader's node performs the read.
    if (!this.isLocal(owner)) return LATER;
    try {
      const found = yield* this.activeAt(owner, handle, OpenFlags.READ).read(elements);
      if (!this.isLocal(owner)) return LATER;
      return { ...DONE, sizes: found.map(({ length }) => length), ...(yield* this.reads.collect(owner, found)) };
    } catch (thrown) {
      return { ...failureOf(thrown), sizes: [], data: new Uint8Array(0), rest: 0 };
    }
  }

  private *status({ handle }: proto.HandleRequest, owner: OwnerId): Steps<proto.Status> {
    const { attributes, sections, bytes } = this.activeAt(owner, handle);
    return { attributes: toWire(attributes), sections: sections.size, memoryUsed: bytes };
  }

  private *iterate({ handle, iteration, chosen, time }: proto.IterateRequest, owner: OwnerId): Steps<Nothing> {
    const checkpoint = this.activeAt(owner, handle);
    if (!Object.values<number>(SectionsChosen).includes(chosen))
      throw invalid(`${chosen} is not a SectionsChosen value`);
    if (!this.isLocal(owner)) return {};
    const ids = yield* checkpoint.chosen(chosen as SectionsChosen, time);
    if (this.isLocal(owner)) this.reads.iterate(owner, iteration, handle, ids);
    return {};
  }

  private serveCheckpoints(): void {
    this.serve(Operations.open, ({ handle, name, flags, attributes }, { owner }) => {
      const open = { owner, handle, flags };
      const known = attributes && { ...attributes, anyTotal: attributes.anyTotal && this.generation >= ANY_TOTAL };
      const checkpoint = this.state.open(open, name, known && fromWire(known));
      return { creationFlags: checkpoint.attributes.creationFlags };
    });
    this.serve(Operations.close, ({ handle }, { owner }) => {
      this.state.close(owner, handle);
      this.reads.closed(owner, handle);
      return {};
    });
    this.serve(Operations.unlink, ({ name }) => {
      this.state.unlink(name);
      return {};
    });
    this.serve(Operations.retentionSet, ({ handle, duration }, { owner, node }) => {
      const checkpoint = this.state.at(owner, handle);
      checkRetention(duration);
      if (checkpoint.unlinked)
        throw new SaError('ERR_BAD_OPERATION', 'the checkpoint is unlinked and is deleted at its last close');
      checkpoint.retentionDuration = duration;
      checkpoint.history.changed(this.state.ring, node);
      return {};
    });
    this.serve(Operations.activeSet, ({ handle }, { owner }) => {
      const checkpoint = this.state.at(owner, handle, OpenFlags.WRITE);
      if (!checkpoint.isCollocated || checkpoint.writesAll) {
        throw new SaError(
          'ERR_BAD_OPERATION',
          'only a collocated checkpoint with an asynchronous update option has an active replica',
        );
      }
      checkpoint.active = `${nodeOfOwner(owner)}.${runOfOwner(owner).toString(16)}.active`;
      return {};
    });
    // Safe delivery of this request implies that every member has all earlier writes.
    this.serve(Operations.synchronize, ({ handle }, { owner, node }) => {
      if (isEngine(owner)) {
        if (node === this.nodeId) this.held.release(handle);
        return LATER;
      }
      const { writesAll } = this.activeAt(owner, handle, OpenFlags.WRITE);
      if (writesAll)
        throw new SaError('ERR_BAD_OPERATION', 'with WR_ALL_REPLICAS a write returns when all replicas have it');
      return {};
    });
  }

  private serveSections(): void {
    this.serveLong(Operations.sectionCreate, ({ handle, id, expiration, data }, { owner, node, time }) => {
      const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
      if (!isTime(expiration)) throw invalid('invalid expiration time');
      const section = checkpoint.createSection(idKey(id), data, expiration, time);
      checkpoint.history.changed(this.state.ring, node);
      if (this.generation >= UNITES) section.made = checkpoint.history.last!.count;
      this.state.setExpiration(checkpoint, section, expiration, time);
      return { id: keyBytes(section.id) };
    });
    const remove = this.changing<proto.SectionRequest>((checkpoint, { id }) =>
      this.state.deleteSection(checkpoint, namedSection(checkpoint, id)),
    );
    this.serve(Operations.sectionDelete, remove);
    const expire = this.changing<proto.ExpirationRequest>((checkpoint, { id, expiration }, time) =>
      this.state.setExpiration(checkpoint, namedSection(checkpoint, id), expiration, time),
    );
    this.serve(Operations.expirationSet, expire);
    const write: LongHandler<proto.WriteRequest, proto.WriteReply> = (request, to) =>
      elementwise(this.write(request, to));
    this.serveVector(Operations.write, write);
    this.serveInSteps(Operations.writeActive, (request, to) => this.writeActive(request, to));
    const overwrite = this.changing<proto.OverwriteRequest>((checkpoint, { id, data }, time) =>
      checkpoint.overwrite(idKey(id), data, time),
    );
    this.serveLong(Operations.overwrite, overwrite);
    this.serve(Operations.overwriteActive, (request, to) =>
      this.afterActiveHasIt(Operations.overwriteActive, request, to, overwrite(request, to)),
    );
  }

  /** A handler that changes the content of the client's checkpoint. */
  private changing<Q extends proto.HandleRequest>(change: (checkpoint: Checkpoint, request: Q, time: bigint) => void) {
    return (request: Q, { owner, node, time }: OrderedContext): Nothing => {
      const checkpoint = this.activeAt(owner, request.handle, OpenFlags.WRITE);
      change(checkpoint, request, time);
      checkpoint.history.changed(this.state.ring, node);
      return {};
    };
  }

  private serveReads(): void {
    this.serveVector(
      Operations.read,
      this.query(Operations.read, (request, owner) => this.read(request, owner)),
    );
    this.serveInSteps(
      Operations.status,
      this.query(Operations.status, (request, owner) => this.status(request, owner)),
    );
    this.serveLocal(Operations.readRest, ({ rest, offset }, { owner }) => ({
      data: this.reads.rest(owner, rest, offset),
    }));
    this.serveInSteps(
      Operations.iterate,
      this.query(Operations.iterate, (request, owner) => this.iterate(request, owner)),
    );
    this.serveLocal(Operations.iterateNext, ({ iteration }, { owner }) => {
      const { handle, ids } = this.reads.iteration(owner, iteration);
      const { sections } = this.activeAt(owner, handle);
      for (let id = ids.pop(); id !== undefined; id = ids.pop()) {
        const section = sections.get(id);
        if (section === undefined) continue;
        const { expiration, size, lastUpdate } = section;
        return { descriptor: { id: keyBytes(id), expiration, size, lastUpdate } };
      }
      return {};
    });
    this.serveLocal(Operations.iterateEnd, ({ iteration }, { owner }) => {
      this.reads.endIteration(owner, iteration);
      return {};
    });
  }

  /** Lets `answersLocally` use the handler, and returns it for the ordered case. */
  private query<Q extends proto.HandleRequest, R>({ id }: Operation<Q, R>, handle: Query<Q, R>): LongHandler<Q, R> {
    this.queries.set(id, handle);
    return (request, { owner }) => handle(request, owner);
  }

  /** The client's checkpoint. Throws if it needs an active replica and has none. */
  private activeAt(owner: OwnerId, handle: number, needed = 0): Checkpoint {
    const checkpoint = this.state.at(owner, handle, needed);
    checkpoint.checkActive();
    return checkpoint;
  }

  /** Serves an operation whose request may also arrive in parts. */
  private serveLong<Q, R>(operation: Operation<Q, R>, handle: Handler<Q, R>): void {
    this.serve(operation, handle);
    this.serveReassembled(operation, function* (body, context) {
      yield;
      return handle(wellFormed(attempt(() => operation.request.view!(body))), context);
    });
  }

  /** The same for a handler with steps. */
  private serveVector<Q extends Vector, R>(operation: Operation<Q, R>, handle: LongHandler<Q, R>): void {
    this.serveInSteps(operation, handle);
    this.serveReassembled(operation, function* (body, context) {
      return yield* handle(wellFormed(yield* viewInSteps(operation.request, body)), context);
    });
  }

  /** Nothing else uses the body, so a section may keep a view of it. */
  private serveReassembled<Q, R>(operation: Operation<Q, R>, handle: LongHandler<Uint8Array, R>): void {
    this.long.set(operation.id, function* (body, context) {
      const reply = yield* handle(body, context);
      return reply === LATER ? new Uint8Array(0) : operation.reply.encode(reply);
    });
  }
}

/** Whether a request is a `command` of an engine, which has the connection 0. */
function isEngine(owner: OwnerId): boolean {
  return owner.endsWith('.0');
}

/** Each part was a valid message, so the error goes to the client only. */
function wellFormed<Q>(request: Q | undefined): Q {
  if (request === undefined) throw invalid('the reassembled request is malformed');
  return request;
}

/** Runs a vector operation and reports the failing element, if any. */
function* elementwise(steps: Steps): Steps<proto.WriteReply> {
  try {
    yield* steps;
    return DONE;
  } catch (thrown) {
    return failureOf(thrown);
  }
}

function failureOf(thrown: unknown): proto.WriteReply {
  if (!(thrown instanceof ElementError)) throw thrown;
  return { error: SaErrorCode[thrown.error], element: thrown.element, cause: thrown.message };
}

function namedSection(checkpoint: Checkpoint, id: Uint8Array): Section {
  if (id.length > 0) return checkpoint.section(idKey(id));
  throw invalid('the default section cannot be deleted or expire');
}
