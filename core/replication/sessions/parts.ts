import { Slab } from '../../base/slab.js';
import { MalformedMessage } from '../../base/message-view.js';
import { refuseAsyncHooks, synchronous } from '../../base/synchronous.js';
import type { Steps } from '../../base/turns.js';
import { Nothing, refuseAsyncOperation, viewed, type Codec } from '../../client/protocol/operations.js';
import { FIRST_PART_ID } from '../../client/protocol/rpc.js';
import type { CallKind, SessionOperation } from '../../client/protocol/sessions.js';
import type { Call } from '../../client/protocol/sessions.proto.js';
import { BulkRecords, concatenated, encodeEach } from '../records.js';
import { LATER } from '../replicated-engine.js';
import type { CallRights } from './call-rights.js';
import { DONE, failureOf, unknownOperation, type ClientEnd } from './client-end.js';
import { FOOTPRINT } from './footprint.js';
import { Counters, type Result } from './messages.proto.js';
import type { CallHandler, ChangeContext, ChangeHandler, CommandContext, Diversion, LocalPart, Part } from './part.js';
import { Sessions } from './table.js';

/** The replicated state of a service with sessions. */
export interface SessionState {
  counters: Counters;
  readonly sessions: Sessions;
  /** By the part's place in the list. */
  readonly parts: readonly unknown[];
}

/** The first byte of a snapshot record is the id of its part, or one of these. */
const Tag = { COUNTERS: 0, SESSION: 255 } as const;

const HOOKS = [
  'stage',
  'snapshot',
  'load',
  'attached',
  'detached',
  'sessionEnded',
  'expired',
  'revisionsSkipped',
  'replaced',
  'statusChanged',
  'connectionClosed',
  'configurationChanged',
  'ringLeft',
  'stop',
  'dump',
] as const satisfies readonly (keyof Part<unknown>)[];

interface Served<H> {
  readonly kind: CallKind | 'command';
  readonly request: Codec<unknown>;
  readonly reply: Codec<unknown>;
  readonly handle: H;
}

/** The parts of a service: their handlers, and their share of the snapshot. */
export class Parts {
  readonly all: Partial<Part<unknown>>[] = [];
  /** By the id of a broadcast. */
  readonly diversions = new Map<number, Diversion<never>>();
  /** See `PartHost.serveUrgentQuery`. */
  readonly urgent = new Map<number, { readonly usesState: boolean; readonly renewsLease?: boolean }>();
  /** See `PartHost.inSteps`. */
  readonly unfinished: Steps[] = [];
  /** Without them, a grant of the service covers all its operations. */
  rights: CallRights | undefined;
  private readonly served = new Map<number, Served<unknown>>();

  add(part: Part<unknown> | LocalPart): void {
    refuseAsyncHooks(synchronous(part, 'the factory of a part'), HOOKS, ' of a part');
    if (!('id' in part)) return void this.all.push(part);
    const { id } = part;
    if (!Number.isInteger(id) || id <= Tag.COUNTERS || id >= Tag.SESSION || this.byId(id) !== undefined) {
      throw new Error(`a part has the id ${id}: give each part its own, from 1 to 254`);
    }
    this.all.push(part);
  }

  byId(id: number): Partial<Part<unknown>> | undefined {
    return this.all.find((part) => part.id === id);
  }

  serve(
    kind: Served<unknown>['kind'],
    { id, request, reply }: SessionOperation<unknown, unknown>,
    handle: unknown,
  ): void {
    if (id < FIRST_PART_ID || this.served.has(id)) {
      throw new Error(`operation ${id} is taken: give each operation its own id, from ${FIRST_PART_ID}`);
    }
    refuseAsyncOperation({ id, request, reply }, handle);
    this.served.set(id, { kind, request, reply, handle });
  }

  /** The ids of the operations that are logged. */
  get logged(): number[] {
    return [...this.served].flatMap(([id, { kind }]) => (kind === 'change' || kind === 'command' ? id : []));
  }

  /** Returns the encoded reply. Throws a ClusterError if the change is refused. */
  change(operation: number, body: Uint8Array, context: ChangeContext): Uint8Array {
    const { request, reply, handle } = this.find<ChangeHandler<unknown, unknown>>('change', operation);
    return reply.encode(synchronous(handle(viewed(request, body), context), 'the handler'));
  }

  command(operation: number, body: Uint8Array, context: CommandContext): void {
    try {
      const { request, handle } = this.find<(request: unknown, context: CommandContext) => unknown>(
        'command',
        operation,
      );
      synchronous(handle(viewed(request, body), context), 'the handler');
    } catch (thrown) {
      // No one waits for a command, so a refusal has no receiver.
      failureOf(thrown);
    }
  }

  /** Returns true if a local client may not make this read, query or broadcast, and answers it then. */
  denies({ operation, number, body }: Call, end: ClientEnd): boolean {
    const refusal = this.rights?.refusal(end, operation, body);
    if (refusal === undefined) return false;
    end.cancel(number);
    end.callResult(number, refusal);
    return true;
  }

  /** Returns true if a part has taken over this broadcast of a local client. */
  diverts({ operation, number, body }: Call, end: ClientEnd): boolean {
    const take = this.diversions.get(operation);
    if (take === undefined) return false;
    try {
      const { request } = this.find('broadcast', operation);
      return synchronous(
        take(viewed(request, body) as never, () => end.open(number, Nothing)),
        'the diversion',
      );
    } catch (thrown) {
      end.callResult(number, failureOf(thrown));
      return true;
    }
  }

  broadcast({ operation, body }: Call): Result {
    try {
      const { request, handle } = this.find<(request: unknown) => unknown>('broadcast', operation);
      synchronous(handle(viewed(request, body)), 'the handler');
      return DONE;
    } catch (thrown) {
      return failureOf(thrown);
    }
  }

  answer(kind: 'read' | 'query', end: ClientEnd, asked: Call): void {
    if (this.denies(asked, end)) return;
    const { operation, number, body } = asked;
    try {
      const { request, reply, handle } = this.find<CallHandler<unknown, unknown>>(kind, operation);
      const call = end.open(number, reply);
      const result = synchronous(handle(viewed(request, body), call), 'the handler');
      if (result !== LATER) call.reply(result);
    } catch (thrown) {
      end.callResult(number, failureOf(thrown));
    }
  }

  /** The steps that the last handler or hook has left, if any. */
  rest(): Steps | undefined {
    return this.unfinished.length === 0 ? undefined : inSequence(this.unfinished.splice(0));
  }

  size(): number {
    let bytes = 0;
    for (const part of this.all) bytes += part[FOOTPRINT]?.size() ?? 0;
    return bytes;
  }

  growth(operation: number, request: Uint8Array): number {
    try {
      return this.all.reduce((sum, part) => sum + (part[FOOTPRINT]?.growth(operation, request) ?? 0), 0);
    } catch (thrown) {
      // The client may have sent the beginning of the request to another node.
      failureOf(thrown);
      return request.length;
    }
  }

  stage(): SessionState {
    return emptyState(this.all.map((part) => synchronous(part.stage?.(), 'stage')));
  }

  /** Every part is asked at once, so that all records show the same revision. */
  snapshot(
    { counters, sessions, parts }: SessionState,
    spareBytes = Infinity,
    isForDigest = false,
  ): Iterable<Uint8Array> {
    spareBytes -= sessions.fragmentBytes;
    return concatenated(
      tagged(Tag.COUNTERS, [Counters.encode(counters)]),
      tagged(Tag.SESSION, sessions.snapshot(isForDigest)),
      ...this.all.map((part, at) =>
        tagged(part.id!, synchronous(part.snapshot?.(parts[at], spareBytes, isForDigest), 'snapshot') ?? []),
      ),
    );
  }

  load(stage: SessionState, record: Uint8Array): void {
    const [tag, body] = [record[0], record.subarray(1)];
    if (tag === Tag.COUNTERS) stage.counters = Counters.decode(body);
    else if (tag === Tag.SESSION) stage.sessions.load(body);
    else {
      const at = this.all.findIndex((part) => part.id === tag);
      if (at < 0) throw new MalformedMessage(`a snapshot has a record of part ${tag}, which this version lacks`);
      synchronous(this.all[at]!.load!(stage.parts[at], body), 'load');
    }
  }

  private find<H>(kind: Served<H>['kind'], operation: number): Served<H> {
    const served = this.served.get(operation);
    if (served?.kind !== kind) throw unknownOperation(operation);
    return served as Served<H>;
  }
}

export function emptyState(parts: readonly unknown[]): SessionState {
  return { counters: { revision: 0, timers: 0 }, sessions: new Sessions(), parts };
}

function* inSequence(all: readonly Steps[]): Steps {
  for (const steps of all) yield* steps;
}

function tagged(tag: number, records: Iterable<Uint8Array>): Iterable<Uint8Array> {
  if (records instanceof BulkRecords) return records.tagged(tag);
  const slab = new Slab();
  return encodeEach(records, (record) => {
    const bytes = slab.allocate(1 + record.length);
    bytes[0] = tag;
    bytes.set(record, 1);
    return bytes;
  });
}
