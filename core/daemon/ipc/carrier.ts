import type { ConnectionResponse } from '../../client/protocol/libqb/handshake.js';
import type { EventBuffer } from '../../host/queues/event-queue.js';
import type { RequestMerging } from '../../client/protocol/list.js';

/** Returned by `Carrier.next` instead of a length. */
export const NO_MESSAGE = -1;
export const BAD_MESSAGE = -2;

/** The message transport of one connection: shared memory or datagram sockets. */
export interface Carrier extends EventBuffer {
  /** The connection response for the client. */
  readonly offer: ConnectionResponse;
  /** Registers with the poller. Called once, after the offer has been sent. */
  attach(merging: RequestMerging | undefined): void;
  /** Advances to the next request and returns its length, NO_MESSAGE or BAD_MESSAGE. */
  next(): number;
  /** The memory of the current request. */
  readonly request: RequestBuffer;
  /** The client can modify the current request at any time. */
  readonly shared: boolean;
  /** The number of the client's requests that were merged into the current one; 0 or missing if it is not such a list. */
  readonly merged?: number;
  /** Keeps the current request readable until `done`, because it has to wait. Missing if it stays readable anyway. */
  keep?(): void;
  /** Releases the memory of the current request. */
  done(): void;
  /** `next` may return a request. */
  readonly more: boolean;
  /** The number of unread requests that the client has reported as sent; Infinity if it is unknown. */
  readonly waiting: number;
  /** The number of unread requests, if known; Infinity if they are enough for a token visit. */
  readonly unread?: number;
  /** The client has yet to read an event. Only shared memory shows that. */
  readonly hasUnreadEvents?: boolean;
  /** The requests that the poller reported are not read now, and it will not report them again. Missing if `more` stays true anyway. */
  postpone?(): void;
  /** The client has closed its socket, and writes no more. */
  hungUp?(): void;
  /** Returns false, sending nothing, if the buffer is full. */
  respond(parts: readonly Uint8Array[]): boolean;
  /** Takes a FlowControl value. */
  setFlowControl(value: number): void;
  /** Set when the connection is broken, to the reason. */
  readonly fault: string | undefined;
  /** Releases all resources. The caller removes the directory. */
  close(): void;
}

/** A buffer, a view of all of it, and the offset of a request in it. */
export interface RequestBuffer {
  readonly bytes: Uint8Array;
  readonly data: DataView;
  readonly offset: number;
}

export function requestBuffer(bytes: Uint8Array): RequestBuffer {
  return { bytes, data: new DataView(bytes.buffer), offset: 0 };
}

export interface CarrierOptions {
  readonly service: string;
  /** The connection's own directory, already created. */
  readonly directory: string;
  /** The stream socket. */
  readonly socket: number;
  /** The daemon's receive buffer for datagram requests, shared by all connections. */
  readonly scratch: RequestBuffer;
  /** In bytes. */
  readonly maxMessage: number;
  readonly uid: number;
  readonly gid: number;
}
