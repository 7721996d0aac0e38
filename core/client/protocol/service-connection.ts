import type { MessageView } from '../../base/message-view.js';

/** Reads events in place, for a client that keeps little of each. Events that it declines are copied whole for the listener. */
export interface EventReader<E> {
  /** Returns a copy of the data to keep, or undefined to leave the event to the listener. `message` is valid until this returns. */
  read(message: MessageView): E | undefined;
  /** Receives the results of `read`, in order with all other events. */
  take(event: E): void;
}

/**
 * A client's connection to one service of a node, over any transport (a socket, shared memory, or a call within the process). A
 * service's client library depends only on this interface.
 *
 * Messages are libqb's: a request starts with a 16-byte header {i32 id at 0, i32 size at 8}, a response or event with a 24-byte header
 * {i32 id at 0, i32 size at 8, i32 error at 16}. Sizes count the whole message. Integers are in the host's byte order.
 *
 * Responses and events use separate channels, so an event is never mistaken for a response.
 */
export interface ServiceConnection {
  /** @internal The connection may pass through a proxy, and so may break without the client learning of it. */
  readonly isStream?: boolean;
  /** @internal Each message is a datagram, whose length the kernel limits. Missing if unknown, as in a program's own wrapper. */
  readonly hasDatagrams?: boolean;
  /**
   * Sends one request and waits for its response, which the caller owns. As in libqb, a connection has one outstanding request: later
   * requests and messages wait in order. The bytes must not be modified before the promise is settled. Rejects with a CsError if the
   * connection ends first; an error code in the response does not reject.
   */
  request(message: Uint8Array): Promise<Uint8Array>;
  /**
   * Sends one message that has no response. The bytes are copied before it returns. Throws CS_ERR_TRY_AGAIN, and sends nothing, if the
   * send queue is full: await `writable()` and retry. Throws CS_ERR_LIBRARY once closed.
   */
  send(message: Uint8Array): void;
  /**
   * Sends one entry of a list that has no response. `parts[0]` is the 16-byte header, the same array each time, and the rest is the
   * entry. Entries sent together are batched into one message, each at a multiple of 8 bytes from its start. Returns false if nothing
   * was sent: use `send` then. Missing if the connection cannot batch.
   */
  sendEntry?(parts: readonly Uint8Array[]): boolean;
  /** @internal `sendEntry` can succeed. */
  readonly canBatch?: boolean;
  /** Resolves when `send` accepts messages (at once if it does now). Rejects with a CsError if the connection ends first. */
  writable(): Promise<void>;
  /**
   * Undefined if messages are sent without queueing; else resolves when they are again, or the connection has ended. A heavy sender
   * should await it, because a queued message costs a copy and latency. Missing if the connection cannot know.
   */
  goesOut?(): Promise<void> | undefined;
  /**
   * @internal Undefined if all messages so far have left this process, and so outlast `close` and an exit; else resolves when they
   * have. Rejects with a CsError if the connection ends first. Missing if the connection queues nothing.
   */
  sent?(): Promise<void> | undefined;
  /** Sets the only event listener, which receives complete events in order and owns their bytes. Earlier events are queued for it. */
  onEvent(listener: (message: Uint8Array) => void): void;
  /** Offers events to `reader` first, where the connection can; missing if it never can. */
  readEvents?<E>(reader: EventReader<E>): void;
  /**
   * Stops events until `resumeEvents`. They wait in the service or the transport, not in this process. A few that have already arrived
   * may still be delivered. Calls do not nest.
   */
  pauseEvents(): void;
  /** Delivers events again after `pauseEvents`. */
  resumeEvents(): void;
  /** Delivers events that have arrived, without waiting for the event loop. Missing if the connection cannot. */
  pollEvents?(): void;
  /** Called once when the connection has ended; `reason` is missing if `close` of this side ended it. */
  onClose(listener: (reason?: Error) => void): void;
  /** Ends the connection; waiting requests are rejected. Closing twice is harmless. */
  close(): void;
}
