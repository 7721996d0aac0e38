import { Nothing, Raw, local, notice, type Codec } from './operations.js';
import { AttachRequest, Attached, Count, Detached, NodeState } from './sessions.proto.js';

export { ClusterError } from './cluster-error.js';
export { Nothing, Raw, notice } from './operations.js';
export type { Codec, Notice } from './operations.js';

/** An operation of a service with sessions. Its id is unique in the service, and `FIRST_PART_ID` or higher. */
export interface SessionOperation<Q, R, Kind extends CallKind = CallKind> {
  readonly id: number;
  readonly kind: Kind;
  readonly request: Codec<Q>;
  readonly reply: Codec<R>;
}

export type CallKind = 'change' | 'read' | 'query' | 'broadcast';

/** The key of the definition in a plugin of `defineService`. It marks that plugin's engine too. */
export const DEFINITION = Symbol.for('chorale.definition');
/** The key of a session engine's internals. A symbol cannot collide with a member of a subclass. */
export const SESSIONS = Symbol.for('chorale.sessions');
/** A satellite's socket for all defined services of its parent. The first request is the name of one. No plugin can have this name. */
export const SERVICE_BY_NAME = '_defined';

/** An operation that is logged and then applied by every node. It takes effect once, however often the client sends it. */
export function change<Q, R>(id: number, request: Codec<Q>, reply: Codec<R>): SessionOperation<Q, R, 'change'> {
  return { id, kind: 'change', request, reply };
}

/** An operation that the client's node answers once it has applied every change that completed before the call. */
export function read<Q, R>(id: number, request: Codec<Q>, reply: Codec<R>): SessionOperation<Q, R, 'read'> {
  return { id, kind: 'read', request, reply };
}

/** An operation that the client's node answers at once from what it knows, also without quorum. */
export function query<Q, R>(id: number, request: Codec<Q>, reply: Codec<R>): SessionOperation<Q, R, 'query'> {
  return { id, kind: 'query', request, reply };
}

/** An operation that every member of the ring handles in the ring's order. It is neither logged nor repeated, and needs no quorum. */
export function broadcast<Q>(id: number, request: Codec<Q>): SessionOperation<Q, Nothing, 'broadcast'> {
  return { id, kind: 'broadcast', request, reply: Nothing };
}

/** The size at which requests and output are split. */
export const FRAGMENT_BYTES = 256 * 1024;
/** The largest encoded request. */
export const MAX_REQUEST_BYTES = {
  change: 4 * 1024 * 1024,
  read: FRAGMENT_BYTES,
  query: FRAGMENT_BYTES,
  broadcast: 1024 * 1024 + 4096,
} as const satisfies Record<CallKind, number>;
export const MAX_CHANGE_BYTES = MAX_REQUEST_BYTES.change;
/** A client has at most this many calls of a kind without a result. */
export const WINDOW_CALLS = 4096;
/** A client sends no further call of a kind while this many bytes of them have no result. */
export const WINDOW_BYTES = 1024 * 1024;
/** The node sends no further output while the client has not acknowledged this many bytes. */
export const OUTPUT_WINDOW_BYTES = 4 * FRAGMENT_BYTES;

/** Changes that the engine itself applies. */
export const SessionChange = {
  /** Takes the place of a change that its caller has given up, and discards the fragments before it. */
  SKIP: 0,
  /** The first bytes of the next change's request. */
  FRAGMENT: 1,
  /** Ends the session. */
  END: 2,
} as const;

/** The client's requests. None has a completion: all results are in the output. */
export const Requests = {
  /** The first request. The node answers with its state. */
  hello: local(0, Nothing, Nothing),
  attach: local(1, AttachRequest, Nothing),
  /** An encoded ChangeBatch, which the node forwards as it is. */
  changes: local(2, Raw, Nothing),
  /** These three are an encoded CallBatch, or its end after `fragment`s. */
  read: local(3, Raw, Nothing),
  query: local(4, Raw, Nothing),
  broadcast: local(7, Raw, Nothing),
  fragment: local(8, Raw, Nothing),
  /** The caller has given up the read or query with this number. */
  cancel: local(5, Count, Nothing),
  /** The client has received this many more bytes of output. */
  received: local(6, Count, Nothing),
} as const;

/** The node's events. An encoded Output is any number of `fragment`s and one `last`. */
export const Events = { fragment: notice(1, Raw), last: notice(2, Raw) } as const;

/** The notices of the session protocol, in the output. */
export const Notices = {
  state: notice(1, NodeState),
  attached: notice(2, Attached),
  detached: notice(3, Detached),
} as const;
