import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { Configuration } from '../../base/ring.js';
import type { NoPromise, Synchronous } from '../../base/synchronous.js';
import type { Steps } from '../../base/turns.js';
import type { Exactly } from '../../client/protocol/rpc.js';
import type { CausalLog } from '../../host/causal/causal-log.js';
import type { ReadRoom } from '../../host/causal/missing-entries.js';
import type { AuthorityLease } from '../../host/contract/durability.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { Nothing } from '../../client/protocol/operations.js';
import type { ClusterError, Notice, SessionOperation } from '../../client/protocol/sessions.js';
import type { Expiries } from '../expiries.js';
import type { Availability } from '../durable/availability.js';
import type { LATER } from '../replicated-engine.js';
import type { FOOTPRINT, Footprint } from './footprint.js';

export type { Availability };

/** One client program as the replicated state knows it. Keep its `id`, not the object: a snapshot replaces all objects. */
export interface Session {
  readonly id: string;
  /** The ring node to which it is attached, or was last. */
  readonly node: number;
  /** The node id of the satellite on which the program runs. On a ring node it is 0, or `node` for a client on the stream socket. */
  readonly satellite: number;
  readonly pid: number;
  readonly program: string;
  /** Higher for each attachment. */
  readonly attachment: number;
  readonly isAttached: boolean;
}

/**
 * Why an attachment ended.
 * - `exited`: the program has ended, or has closed the client.
 * - `disconnected`: the node has closed the connection, or the client has attached again.
 * - `unreachable`: the node, the link to the satellite or the client's stream is lost. The program may run and not know of it yet.
 */
export type DetachCause = 'exited' | 'disconnected' | 'unreachable';

/** A client's connection to this node. It is not replicated, and need not have a session. */
export interface Connection {
  readonly pid: number;
  readonly uid: number;
  /** The node id of the satellite on which the program runs; 0 on this node. */
  readonly satellite: number;
  /** The bytes of output that wait for the client to read. */
  readonly backlog: number;
  /** The session that is attached to this connection, as far as this node has applied the changes. */
  readonly session: Session | undefined;
}

/** The context of a command, the same on every node. */
export interface CommandContext {
  /** The node that sent it. */
  readonly node: number;
  /** The send time on that node's clock, in nanoseconds since 1970. */
  readonly time: bigint;
}

/** The context of a change, the same on every node. */
export interface ChangeContext extends CommandContext {
  readonly session: Session;
}

/** A read or query, for a handler that returns LATER. Answering a call that is over does nothing. */
export interface OpenCall<R> {
  readonly connection: Connection;
  /** Called if the call ends without an answer: the client has cancelled it, has sent it again, or is gone. */
  onCancel: (() => void) | undefined;
  /** Answers the call. */
  reply(reply: R): void;
  /** @internal For the handler itself. It takes one part in each step, and joins them as Protobuf joins repeated fields. */
  replyInSteps?(parts: ReplyParts<R>): void;
  /** Ends the call with this error. */
  fail(error: ClusterError): void;
}

export type ChangeHandler<Q, R> = (request: Q, context: ChangeContext) => R;
export type Diversion<Q> = (request: Q, open: () => OpenCall<Nothing>) => boolean;
export type CallHandler<Q, R> = (request: Q, call: OpenCall<R>) => R | typeof LATER;

/**
 * The engine as one part sees it. A handler may throw a ClusterError, but only before it changes anything. The byte fields of a request
 * are valid until the handler returns. Only changes, commands and the replicated hooks may change `state`.
 */
export interface PartHost<S> {
  readonly context: PluginContext;
  readonly nodeId: number;
  readonly clock: Clock;
  /** The clock of `startTimer`, which pauses while the service commits nothing. */
  readonly serviceClock?: Clock;
  /** @internal The timers of all parts. */
  readonly deadlines?: Expiries;
  /** @internal */
  readonly causal?: CausalLog | undefined;
  /** @internal See `CausalLog.readRoom`. */
  readonly readRoom?: ReadRoom | undefined;
  /** @internal Some of this node's own changes are not applied yet. */
  readonly hasQueuedCommands?: boolean;
  readonly log: Logger;
  /** The part's replicated state. It is not available in the part's constructor, and a snapshot replaces the object. */
  readonly state: S;
  /** The last revision that any part has taken. */
  readonly revision: number;
  /** False from the moment that this node cannot serve, until it has caught up. It stays true through a ring change that keeps quorum. */
  readonly available: boolean;
  readonly status: Availability;
  /** Leases for clients run from its `confirmedAt`. */
  readonly lease?: AuthorityLease;
  /** Takes a new revision for a change. One entry of the log holds many changes. */
  nextRevision(): number;
  /** The reply is kept in the replicated state until the client has it, so it should be small. */
  serveChange<Q, R, Then = unknown>(
    operation: SessionOperation<Q, R, 'change'> & Exactly<'reply', R>,
    handle: ChangeHandler<Q, NoPromise<R, Then>>,
  ): void;
  /** Registers the handler of a linearizable read, which runs on the client's node. */
  serveRead<Q, R, Then = unknown>(
    operation: SessionOperation<Q, R, 'read'> & Exactly<'reply', R>,
    handle: (request: Q, call: OpenCall<R>) => NoPromise<R, Then> | typeof LATER,
  ): void;
  /** Registers the handler of a query, which the client's node answers at once, also without quorum. */
  serveQuery<Q, R, Then = unknown>(
    operation: SessionOperation<Q, R, 'query'> & Exactly<'reply', R>,
    handle: (request: Q, call: OpenCall<R>) => NoPromise<R, Then> | typeof LATER,
  ): void;
  /** @internal A short query that does not wait for its turn, nor for the client's other calls. Its call needs `isUrgent`. */
  serveUrgentQuery?<Q, R>(
    operation: SessionOperation<Q, R, 'query'>,
    handle: CallHandler<Q, R>,
    options?: { usesState: boolean; renewsLease?: boolean },
  ): void;
  /**
   * @internal Continues a change, command, broadcast or hook of a session in steps, before the next one. Queries run in between. The
   * steps begin when the hooks of all parts have returned.
   */
  inSteps?(steps: Steps): void;
  /** `handle` is called on every member of the ring, and must neither throw nor change `state`. */
  serveBroadcast<Q>(operation: SessionOperation<Q, unknown, 'broadcast'>, handle: (request: Q) => Synchronous): void;
  /** Offers this node's broadcasts of one kind to `take` first. If it returns true, it answers the call, and nothing is multicast. */
  divertBroadcast<Q>(operation: SessionOperation<Q, unknown, 'broadcast'>, take: Diversion<Q> | undefined): void;
  /** Serves a change that only nodes can make, with `command`. */
  serveCommand<Q>(
    operation: SessionOperation<Q, unknown, 'change'>,
    handle: (request: Q, context: CommandContext) => Synchronous,
  ): void;
  /** Makes a change on this node's own behalf. It waits while the node cannot serve. It is dropped in a replay of the log, and may be when a snapshot replaces the state. */
  command<Q>(operation: SessionOperation<Q, unknown, 'change'>, request: Q): void;
  /** Sends a notice, in order with the results. It does nothing unless the session is attached to this node. */
  notify<B>(to: Session | Connection, what: Notice<B>, body: B): void;
  /** Undefined once the session has ended. */
  session(id: string): Session | undefined;
  /** Sets or moves a replicated timer. All nodes call `expired` at the same revision, no sooner than after `delayMs` of service. */
  startTimer(key: string, delayMs: number): void;
  /** Cancels the part's timer with this key, if there is one. */
  stopTimer(key: string): void;
  /** This node's estimate of the time until the timer expires; undefined if there is none. */
  timerRemaining(key: string): number | undefined;
}

/** One feature of a service with sessions. These hooks are called on one node at a time, and must not change replicated state. */
export interface LocalPart {
  /** The part's key in dumps. */
  readonly name?: string;
  /** A snapshot has replaced the state, so anything derived from it must be rebuilt. */
  replaced?(): Synchronous;
  /** `status` has changed. */
  statusChanged?(): Synchronous;
  /** A client's connection to this node has ended. Its session may go on. */
  connectionClosed?(connection: Connection): Synchronous;
  /** See `ServiceEngine`. */
  configurationChanged?(configuration: Configuration): Synchronous;
  /** See `ServiceEngine.ringLeft`. */
  ringLeft?(survivors: readonly number[]): Synchronous;
  /** The engine stops or has failed, so the part must cancel its timers. */
  stop?(): Synchronous;
  /** The part's state for `chorale dump`, with at most `maxEntries` in each list. */
  dump?(maxEntries: number): unknown;
}

/** A feature with the replicated state `S`. */
export interface Part<S> extends LocalPart {
  /** From 1 to 254. It marks the part's records and timers on disk, so it never changes. */
  readonly id: number;
  /** See `ReplicatedEngine`. */
  stage(): S;
  /**
   * The records are read while later changes are applied: copy the references before returning, not in a generator.
   *
   * @param spareBytes the room on the disk for records that no change depends on
   * @param isForDigest the records are only compared with those of other nodes, and may omit texts that vary between releases
   */
  snapshot(state: S, spareBytes?: number, isForDigest?: boolean): Iterable<Uint8Array>;
  /** Adds one record of a snapshot to a stage. */
  load(stage: S, record: Uint8Array): Synchronous;
  /** @internal */
  readonly [FOOTPRINT]?: Footprint;

  // Replicated hooks: every node calls them at the same revision.

  /** A client has opened its session, or has returned to it. */
  attached?(session: Session): Synchronous;
  /** Follows each `attached`, before the next. */
  detached?(session: Session, cause: DetachCause): Synchronous;
  /** The program has exited, or the session was detached for longer than its timeout. A client that returns attaches the same id again. */
  sessionEnded?(session: Session): Synchronous;
  /** The timer with this key has expired. */
  expired?(key: string): Synchronous;
  /** After a restore or an accepted loss the revision has jumped from `last`. Clients may have seen lost changes beyond that. */
  revisionsSkipped?(last: number): Synchronous;
}

/** Creates a part. The state's type is the part's own business. */
export type PartFactory = (host: PartHost<never>) => Part<unknown> | LocalPart;

/** @internal Each step yields a part of a reply, or nothing. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- `yield*` of `Steps` yields void
export type ReplyParts<R> = Iterable<R | void>;
