import { concat } from '../../base/bytes.js';
import { invariant } from '../../base/invariant.js';
import { MalformedMessage } from '../../base/message-view.js';
import { finishSteps, type Steps } from '../../base/turns.js';
import type { Notice } from '../../client/protocol/operations.js';
import {
  ClusterError,
  MAX_CHANGE_BYTES,
  Notices,
  SessionChange,
  WINDOW_CALLS,
} from '../../client/protocol/sessions.js';
import type { AttachRequest, Call, ChangeBatch } from '../../client/protocol/sessions.proto.js';
import type { OwnerId } from '../owner.js';
import { encodeEach } from '../records.js';
import { DONE, failureOf } from './client-end.js';
import { SessionRecord, type Result } from './messages.proto.js';
import type { ChangeContext, CommandContext, DetachCause, Session } from './part.js';

/** The time for which the results of an ended session are kept for a client that returns. */
export const RESULT_RETENTION_MS = 10 * 60_000;

const MAX_TEXT_LENGTH = 1024;

/** Throws MalformedMessage for a request that would bloat the state. */
export function checkAttach({ session, program }: AttachRequest): void {
  if (session.length + program.length > MAX_TEXT_LENGTH) throw new MalformedMessage('a session with too long a name');
}

export interface SessionEntry extends SessionRecord {
  isAttached: boolean;
}

/**
 * The replicated state of all sessions. Lost sessions are detached in the order of `byOwner`, and a snapshot has the order of `byId`.
 * So the attached sessions must have the same order in both.
 */
export class Sessions {
  readonly byId = new Map<string, SessionEntry>();
  readonly byOwner = new Map<OwnerId, SessionEntry>();

  /** Adds a session as the last one, in the place of any with its id. */
  put(session: SessionEntry): void {
    this.byId.delete(session.id);
    this.byId.set(session.id, session);
    if (session.owner !== undefined) this.byOwner.set(session.owner, session);
  }

  /** Orders the sessions by their ids. */
  sort(): void {
    const sorted = [...this.byId.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    this.byOwner.clear();
    for (const session of sorted) this.put(session);
  }

  /** The size of the changes that are not complete yet. */
  get fragmentBytes(): number {
    let bytes = 0;
    for (const { fragments } of this.byId.values()) for (const { length } of fragments) bytes += length;
    return bytes;
  }

  /** The sessions as they are now, whenever the records are read. A digest omits the texts of errors, which vary between releases. */
  snapshot(isForDigest = false): Iterable<Uint8Array> {
    const copies = [...this.byId.values()].map((one) => ({
      ...one,
      results: one.results.map((result) => (isForDigest && result.error ? { ...DONE, error: result.error } : result)),
      fragments: one.fragments.slice(),
    }));
    return encodeEach(copies, SessionRecord.encode);
  }

  load(record: Uint8Array): void {
    const decoded = SessionRecord.decode(record);
    this.put({ ...decoded, isAttached: decoded.owner !== undefined });
  }
}

/** The engine as the rules of sessions see it. Output for a client of another node is dropped. */
export interface SessionListener {
  sessions(): Sessions;
  /** Applies a change and returns its encoded reply. */
  apply(operation: number, body: Uint8Array, context: ChangeContext): Uint8Array;
  attached(session: Session): void;
  detached(session: Session, cause: DetachCause): void;
  ended(session: Session): void;
  /** The steps that the last of these four has left, if any. */
  rest(): Steps | undefined;
  startTimer(session: string, delayMs: number): void;
  stopTimer(session: string): void;
  result(owner: OwnerId, number: number, result: Result): void;
  notify<B>(owner: OwnerId, what: Notice<B>, body: B): void;
  /** Asks the client to send its unanswered changes again. */
  resend(owner: OwnerId): void;
}

/**
 * The rules of sessions. A client numbers its changes, and the cluster applies them strictly in that order. It keeps each result until
 * the client acknowledges it, and answers a repeated change with that result.
 */
export class SessionTable {
  constructor(private readonly listener: SessionListener) {}

  *attach(request: AttachRequest, owner: OwnerId, node: number): Steps {
    const { listener } = this;
    const { byId, byOwner } = listener.sessions();
    let session = byId.get(request.session);
    if (session !== undefined && request.attachment <= session.attachment) {
      if (request.attachment === session.attachment && session.owner === owner) this.confirm(session, owner);
      else listener.notify(owner, Notices.detached, { attachment: request.attachment });
      return;
    }
    for (const earlier of [session, byOwner.get(owner)])
      if (earlier !== undefined) yield* this.detach(earlier, 'disconnected');
    // The cluster was restored to a time before results that the client has.
    if (session !== undefined && lastNumber(session) < request.acknowledged) {
      yield* this.end(session);
      session = undefined;
    }
    const { attachment, satellite, pid, program, timeoutMs } = request;
    const next: SessionEntry = {
      id: request.session,
      owner,
      node,
      satellite,
      pid,
      program,
      timeoutMs,
      attachment,
      incarnation: session === undefined || session.ended ? attachment : session.incarnation,
      ended: false,
      isAttached: true,
      forgotten: session?.forgotten ?? request.sent,
      results: session?.results ?? [],
      fragments: session?.fragments ?? [],
    };
    invariant(!byOwner.has(owner), 'a connection has one session');
    listener.sessions().put(next);
    listener.stopTimer(next.id);
    this.confirm(next, owner);
    listener.attached(next);
    yield* listener.rest() ?? [];
  }

  /** Applies a batch at once, with the results of its new calls, which one node has computed for all. */
  changes(batch: ChangeBatch, owner: OwnerId, context: CommandContext, results: Iterator<Result, undefined>): void {
    finishSteps(this.changesInSteps(batch, owner, context, results));
  }

  *changesInSteps(
    batch: ChangeBatch,
    owner: OwnerId,
    { node, time }: CommandContext,
    results?: Iterator<Result, undefined>,
  ): Steps {
    const { listener } = this;
    const session = listener.sessions().byOwner.get(owner);
    if (session?.attachment !== batch.attachment) {
      listener.notify(owner, Notices.detached, { attachment: batch.attachment });
      return;
    }
    invariant(session.isAttached && !session.ended, 'only an attached session makes changes');
    // A membership change has dropped an earlier batch.
    if (batch.first > lastNumber(session) + 1) return listener.resend(owner);
    this.forget(session, batch.acknowledged);
    const context = { session, node, time };
    let number = batch.first;
    for (const call of batch.calls) {
      if (number > batch.first) yield;
      if (number > lastNumber(session)) {
        if (call.operation === SessionChange.END) {
          yield* this.exited(owner);
          listener.result(owner, number, DONE);
          return;
        }
        const result = applyCall(call, session, listener.apply, context);
        session.results.push(results?.next().value ?? result);
        const rest = listener.rest();
        if (rest !== undefined) yield* rest;
      }
      if (number > session.forgotten) listener.result(owner, number, session.results[number - session.forgotten - 1]!);
      number++;
    }
    // Only a client that ignores the window gets here.
    this.forget(session, lastNumber(session) - WINDOW_CALLS);
  }

  *exited(owner: OwnerId): Steps {
    const session = this.listener.sessions().byOwner.get(owner);
    if (session === undefined) return;
    yield* this.detach(session, 'exited');
    yield* this.end(session);
    this.remove(session);
  }

  *ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): Steps {
    for (const [owner, session] of [...this.listener.sessions().byOwner]) {
      if (!isGone(owner)) continue;
      yield* this.detach(session, outOfReach || session.satellite !== 0 ? 'unreachable' : 'disconnected');
      this.listener.notify(owner, Notices.detached, { attachment: session.attachment });
    }
  }

  /** The timer of a detached session has expired: first the session ends, and later its results go. */
  *expired(id: string): Steps {
    const session = this.listener.sessions().byId.get(id);
    if (session === undefined || session.isAttached) return;
    if (session.ended) return this.remove(session);
    yield* this.end(session);
    this.listener.startTimer(id, RESULT_RETENTION_MS);
  }

  private confirm({ attachment, incarnation, forgotten }: SessionEntry, owner: OwnerId): void {
    this.listener.notify(owner, Notices.attached, { attachment, incarnation, forgotten });
  }

  private forget(session: SessionEntry, upTo: number): void {
    const count = Math.min(upTo - session.forgotten, session.results.length);
    if (count <= 0) return;
    session.results.splice(0, count);
    session.forgotten += count;
  }

  private *detach(session: SessionEntry, cause: DetachCause): Steps {
    if (session.owner === undefined) return;
    const { byOwner } = this.listener.sessions();
    invariant(byOwner.get(session.owner) === session, 'an attached session belongs to its connection');
    byOwner.delete(session.owner);
    delete session.owner;
    session.isAttached = false;
    this.listener.startTimer(session.id, session.timeoutMs);
    this.listener.detached(session, cause);
    yield* this.listener.rest() ?? [];
  }

  private *end(session: SessionEntry): Steps {
    if (session.ended) return;
    invariant(!session.isAttached, 'a session is detached before it ends');
    session.ended = true;
    this.listener.ended(session);
    yield* this.listener.rest() ?? [];
  }

  private remove({ id }: SessionEntry): void {
    this.listener.stopTimer(id);
    this.listener.sessions().byId.delete(id);
  }
}

/** The number of the last change that the cluster has applied. */
export function lastNumber({ forgotten, results }: SessionEntry): number {
  return forgotten + results.length;
}

/** Keeps a fragment, or passes the whole request to `apply`. */
export function applyCall<C>(
  { operation, body }: Call,
  session: Pick<SessionEntry, 'fragments'>,
  apply: (operation: number, request: Uint8Array, context: C) => Uint8Array,
  context: C,
): Result {
  const { fragments } = session;
  const isTooLong = fragments.reduce((sum, { length }) => sum + length, body.length) > MAX_CHANGE_BYTES;
  if (operation === SessionChange.FRAGMENT && !isTooLong) {
    fragments.push(body.slice());
    return DONE;
  }
  if (fragments.length > 0) session.fragments = [];
  if (operation === SessionChange.SKIP) return DONE;
  try {
    if (isTooLong) throw new ClusterError('LIMIT_EXCEEDED', `a change may have ${MAX_CHANGE_BYTES} bytes`);
    const request = fragments.length === 0 ? body : concat([...fragments, body]);
    const reply = apply(operation, request, context);
    return reply.length === 0 ? DONE : { error: '', body: reply };
  } catch (thrown) {
    return failureOf(thrown);
  }
}
