import { LATER, ReplicatedEngine, first, formatRingId, nodeOfOwner, runOfOwner } from 'chorale/sdk/engine';
import { SaError, SaErrorCode, isTime, keyBytes, printableName } from 'chorale/sdk/library';
import type {
  Activation,
  Branch,
  Configuration,
  OrderedContext,
  OwnerId,
  PluginContext,
  SnapshotRecord,
} from 'chorale/sdk/engine';
import type { Nothing, Operation } from 'chorale/sdk/library';
import { checkRetention } from './attributes.js';
import { ElementError, idKey } from './checkpoint.js';
import type { Checkpoint } from './checkpoint.js';
import { LocalReads } from './local-reads.js';
import { mergeSpaces, mergeSpacesInSteps } from './merge.js';
import type { MergedSpace } from './merge.js';
import type { WriteReply, WriteRequest } from './messages.proto.js';
import {
  ANY_TOTAL,
  OpenFlags,
  Operations,
  SERVICE,
  STAMPS_IN_ORDER,
  SectionsChosen,
  UNITES,
  replaced,
} from './operations.js';
import { RecordLoader, fromWire, recordsOf, toWire } from './records.js';
import { CheckpointSpace } from './space.js';

type Handler<Q, R> = (request: Q, context: OrderedContext) => R | typeof LATER;

/** The Checkpoint Service engine: applies client requests to the replicated checkpoints. */
export class CkptEngine extends ReplicatedEngine<CheckpointSpace> {
  /** Not replicated: the reads and iterations of local clients. */
  private readonly reads = new LocalReads();
  /** Handlers for reassembled requests, by operation. */
  private readonly long = new Map<number, (body: Uint8Array, context: OrderedContext) => Uint8Array>();
  private readonly loaders = new WeakMap<CheckpointSpace, RecordLoader>();
  /** The result of a merge that is still in progress. */
  private merged: Omit<MergedSpace, 'space'> = NOTHING_MERGED;

  constructor(context: PluginContext) {
    super(context, { ...SERVICE, generation: STAMPS_IN_ORDER }, new CheckpointSpace());
    this.state.timers = this.expiries;
    this.serveCheckpoints();
    this.serveSections();
    this.serveReads();
    this.serve(Operations.part, ({ transfer, data }, { owner }) => {
      this.state.transfers.part(owner, transfer, data);
      return {};
    });
    this.serve(Operations.whole, ({ transfer, operation }, to) => {
      const body = this.state.transfers.take(to.owner, transfer);
      const handle = this.long.get(operation);
      if (body === undefined || handle === undefined)
        throw new SaError('ERR_INVALID_PARAM', 'unknown transfer or operation');
      return { reply: handle(body, to) };
    });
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

  protected override stage(): CheckpointSpace {
    const space = new CheckpointSpace();
    this.loaders.set(space, new RecordLoader(space));
    return space;
  }

  protected override snapshot(space: CheckpointSpace): Iterable<SnapshotRecord<CheckpointSpace>> {
    return recordsOf(space, (stage) => this.loaders.get(stage)!);
  }

  protected override load(stage: CheckpointSpace, record: Uint8Array): void {
    this.loaders.get(stage)!.load(record);
  }

  protected override merge(branches: readonly Branch<CheckpointSpace>[]): CheckpointSpace {
    return (this.merged = mergeSpaces(branches)).space;
  }

  protected override *mergeInSteps(branches: readonly Branch<CheckpointSpace>[]): Iterator<void, CheckpointSpace> {
    return (this.merged = yield* mergeSpacesInSteps(branches)).space;
  }

  protected override ownersGone(isGone: (owner: OwnerId) => boolean): void {
    this.state.timers = this.expiries;
    this.state.ownersGone(isGone, this.generation >= STAMPS_IN_ORDER);
  }

  protected override activated({ merged, ringId }: Activation): void {
    this.state.ring = formatRingId(ringId);
    // A new ring may have abandoned a merge after its last step.
    if (!merged) this.merged = NOTHING_MERGED;
    if (this.generation < UNITES) this.state.forgetMade();
    else for (const { checkpoint, sections } of this.merged.united) checkpoint.unite(this.state.ring, sections);
    if (this.generation < ANY_TOTAL) this.state.forgetAnyTotal();
    if (merged) {
      // The partitions' timers may refer to content that the merge discarded.
      const times = this.state.times(this.machine.epochNs(), (key) => this.expiries.remaining(key));
      this.expiries.clear();
      for (const { key, delayMs, stamp } of times) this.expiries.start(key, delayMs, stamp);
    }
    for (const { owner, handle } of this.merged.replaced) this.notify(owner, replaced, { handle });
    this.merged = NOTHING_MERGED;
  }

  protected override expired(key: string): void {
    this.state.expired(key);
  }

  protected override clientGone(owner: OwnerId): void {
    this.reads.clientGone(owner);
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
    this.serve(Operations.status, ({ handle }, { owner }) => {
      const checkpoint = this.activeAt(owner, handle);
      const { attributes, sections, bytes } = checkpoint;
      return { attributes: toWire(attributes), sections: sections.size, memoryUsed: bytes };
    });
    // Safe delivery of this request implies that every member has all earlier writes.
    this.serve(Operations.synchronize, ({ handle }, { owner }) => {
      const { writesAll } = this.activeAt(owner, handle, OpenFlags.WRITE);
      if (writesAll)
        throw new SaError('ERR_BAD_OPERATION', 'with WR_ALL_REPLICAS a write returns when all replicas have it');
      return {};
    });
  }

  private serveSections(): void {
    this.serveLong(Operations.sectionCreate, ({ handle, id, expiration, data }, { owner, node, time }) => {
      const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
      if (!isTime(expiration)) throw new SaError('ERR_INVALID_PARAM', 'invalid expiration time');
      const section = checkpoint.createSection(idKey(id), data, expiration, time);
      checkpoint.history.changed(this.state.ring, node);
      if (this.generation >= UNITES) section.made = checkpoint.history.last!.count;
      this.state.setExpiration(checkpoint, section, expiration, time);
      return { id: keyBytes(section.id) };
    });
    this.serve(Operations.sectionDelete, ({ handle, id }, { owner, node }) => {
      const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
      checkNotDefault(id);
      this.state.deleteSection(checkpoint, checkpoint.section(idKey(id)));
      checkpoint.history.changed(this.state.ring, node);
      return {};
    });
    this.serve(Operations.expirationSet, ({ handle, id, expiration }, { owner, node, time }) => {
      const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
      checkNotDefault(id);
      this.state.setExpiration(checkpoint, checkpoint.section(idKey(id)), expiration, time);
      checkpoint.history.changed(this.state.ring, node);
      return {};
    });
    const write: Handler<WriteRequest, WriteReply> = ({ handle, elements }, { owner, node, time }) =>
      elementwise(() => {
        const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
        checkpoint.write(elements, time);
        checkpoint.history.changed(this.state.ring, node);
      });
    this.serveLong(Operations.write, write);
    this.serve(Operations.writeActive, write);
    const overwrite: Handler<{ handle: number; id: Uint8Array; data: Uint8Array }, Nothing> = (
      { handle, id, data },
      { owner, node, time },
    ) => {
      const checkpoint = this.activeAt(owner, handle, OpenFlags.WRITE);
      checkpoint.overwrite(idKey(id), data, time);
      checkpoint.history.changed(this.state.ring, node);
      return {};
    };
    this.serveLong(Operations.overwrite, overwrite);
    this.serve(Operations.overwriteActive, overwrite);
  }

  private serveReads(): void {
    this.serveLong(Operations.read, ({ handle, elements }, { owner }) => {
      // Only the reader's node performs the read.
      if (!this.isLocal(owner)) return LATER;
      const reply = { sizes: [] as number[], data: new Uint8Array(0), rest: 0 };
      const failure = elementwise(() => {
        const found = this.activeAt(owner, handle, OpenFlags.READ).read(elements);
        reply.sizes = found.map(({ length }) => length);
        Object.assign(reply, this.reads.collect(owner, found));
      });
      return { ...failure, ...reply };
    });
    this.serveLocal(Operations.readRest, ({ rest, offset }, { owner }) => ({
      data: this.reads.rest(owner, rest, offset),
    }));
    this.serve(Operations.iterate, ({ handle, iteration, chosen, time }, { owner }) => {
      const checkpoint = this.activeAt(owner, handle);
      if (!Object.values<number>(SectionsChosen).includes(chosen)) {
        throw new SaError('ERR_INVALID_PARAM', `${chosen} is not a SectionsChosen value`);
      }
      if (this.isLocal(owner)) {
        this.reads.iterate(owner, iteration, handle, checkpoint.chosen(chosen as SectionsChosen, time));
      }
      return {};
    });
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

  /** The client's checkpoint. Throws if it needs an active replica and has none. */
  private activeAt(owner: OwnerId, handle: number, needed = 0): Checkpoint {
    const checkpoint = this.state.at(owner, handle, needed);
    checkpoint.checkActive();
    return checkpoint;
  }

  /** Serves an operation whose request may also arrive in parts. */
  private serveLong<Q, R>(operation: Operation<Q, R>, handle: Handler<Q, R>): void {
    this.serve(operation, handle);
    this.long.set(operation.id, (body, context) => {
      let request: Q;
      try {
        request = operation.request.decode(body);
      } catch {
        // Each part was a valid message, so the error goes to the client only.
        throw new SaError('ERR_INVALID_PARAM', 'the reassembled request is malformed');
      }
      const reply = handle(request, context);
      return reply === LATER ? new Uint8Array(0) : operation.reply.encode(reply);
    });
  }
}

const NOTHING_MERGED: Omit<MergedSpace, 'space'> = { replaced: [], united: [] };

/** Runs a vector operation and reports the failing element, if any. */
function elementwise(work: () => void): WriteReply {
  try {
    work();
    return { error: SaErrorCode.OK, element: 0 };
  } catch (thrown) {
    if (!(thrown instanceof ElementError)) throw thrown;
    return { error: SaErrorCode[thrown.error], element: thrown.element, cause: thrown.why };
  }
}

function checkNotDefault(id: Uint8Array): void {
  if (id.length > 0) return;
  throw new SaError('ERR_INVALID_PARAM', 'the default section cannot be deleted or expire');
}
