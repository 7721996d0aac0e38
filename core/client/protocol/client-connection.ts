import { toBytes, type Bytes } from '../../base/bytes.js';
import { CsError } from '../../base/errors.js';
import { Fifo } from '../../base/fifo.js';
import { lostConnection } from './connection-errors.js';
import { Slab } from '../../base/slab.js';
import type { MessageView } from '../../base/message-view.js';
import type { EventReader, ServiceConnection } from './service-connection.js';

/** The high and low watermarks of queued bytes: `send` rejects messages at the first, and accepts them again at the second. */
const HIGH_WATERMARK = 4 * 1024 * 1024;
const LOW_WATERMARK = HIGH_WATERMARK / 2;

/** The transport of a connection to a service. */
export interface Wire {
  /**
   * Accepts one message and copies what it keeps; `answered` is true if the message has a response. Returns false if it can accept no
   * further message until `ClientConnection.drained`.
   */
  write(message: Uint8Array, answered: boolean): boolean;
  /** See `ServiceConnection.sendEntry`. */
  writeEntry?(parts: readonly Uint8Array[]): boolean;
  /** The last message is still in this process, until `ClientConnection.drained`. */
  readonly isHolding?: boolean;
  /** The maximum message size in bytes; unlimited if missing. */
  readonly maxBytes?: number;
  close(): void;
  /** Holds events back in the wire. A wire that cannot do that omits this method. */
  pauseEvents?(): void;
  resumeEvents?(): void;
  /** See `ServiceConnection.pollEvents`. */
  pollEvents?(): void;
}

const ignore = (): void => undefined;

interface Waiting {
  readonly message: Uint8Array;
  readonly resolve: ((response: Uint8Array) => void) | undefined;
  readonly reject: (reason: Error) => void;
}

/**
 * The part of a ServiceConnection that is the same over every wire: ordering, one outstanding request, back-pressure, and rejecting
 * waiting callers on close. The wire calls `responded`, `occurred`, `drained` and `ended`.
 */
export class ClientConnection implements ServiceConnection {
  /** @internal */
  isStream = false;
  /** @internal */
  hasDatagrams = false;
  private wire: Wire | undefined;
  private readonly waiting: Waiting[] = [];
  private waitingBytes = 0;
  private readonly slab = new Slab();
  /** The queue has reached the high watermark. */
  private full = false;
  private outstanding: Waiting | undefined;
  private wireFull = false;
  /** The promise shared by all callers that wait for the wire. */
  private goingOut: PromiseWithResolvers<void> | undefined;
  /** Counts the messages that the wire has got from the queue. */
  private dequeued = 0;
  /** The callers of `sent`, each with the value of `dequeued` that includes its last message. */
  private readonly senders = new Fifo<PromiseWithResolvers<void> & { readonly until: number }>();
  private end: { reason: Error | undefined } | undefined;
  private readonly writableWaiters: { resolve: () => void; reject: (reason: Error) => void }[] = [];
  private eventListener: ((message: Uint8Array) => void) | undefined;
  private eventReader: EventReader<unknown> | undefined;
  private readonly earlyEvents: Uint8Array[] = [];
  private paused = false;
  private closeListener: ((reason?: Error) => void) | undefined;

  constructor(private readonly service: string) {}

  /** Attaches the wire and sends the messages queued so far. */
  attach(wire: Wire): void {
    this.wire = wire;
    this.pump();
  }

  request(request: Bytes): Promise<Uint8Array> {
    return new Promise((resolve, reject) => this.enqueue({ message: this.checked(request), resolve, reject }));
  }

  send(request: Bytes): void {
    const message = this.checked(request);
    if (this.full) {
      throw new CsError('ERR_TRY_AGAIN', `the send queue to service ${this.service} is full; await writable()`);
    }
    if (this.isFree && this.wire !== undefined) this.wireFull = !this.wire.write(message, false);
    else this.enqueue({ message: this.slab.copy(message, 0, message.length), resolve: undefined, reject: ignore });
  }

  /** @internal */
  get canBatch(): boolean {
    return this.wire?.writeEntry !== undefined;
  }

  sendEntry(parts: readonly Uint8Array[]): boolean {
    return this.isFree && this.wire?.writeEntry?.(parts) === true;
  }

  writable(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.end !== undefined) reject(this.closedError());
      else if (!this.full) resolve();
      else this.writableWaiters.push({ resolve, reject });
    });
  }

  goesOut(): Promise<void> | undefined {
    if (!this.wireFull || this.end !== undefined) return undefined;
    return (this.goingOut ??= Promise.withResolvers()).promise;
  }

  /** @internal */
  sent(): Promise<void> | undefined {
    if (this.waiting.length === 0 && this.wire?.isHolding !== true) return undefined;
    const sender: PromiseWithResolvers<void> = Promise.withResolvers();
    this.senders.push({ ...sender, until: this.dequeued + this.waiting.length });
    return sender.promise;
  }

  onEvent(listener: (message: Uint8Array) => void): void {
    this.eventListener = listener;
    this.giveEarlyEvents();
  }

  readEvents<E>(reader: EventReader<E>): void {
    this.eventReader = reader as EventReader<unknown>;
  }

  pauseEvents(): void {
    if (this.paused) return;
    this.paused = true;
    this.wire?.pauseEvents?.();
  }

  resumeEvents(): void {
    if (!this.paused) return;
    this.paused = false;
    this.giveEarlyEvents();
    // A listener may have paused again.
    if (!this.paused) this.wire?.resumeEvents?.();
  }

  pollEvents(): void {
    if (this.end === undefined) this.wire?.pollEvents?.();
  }

  onClose(listener: (reason?: Error) => void): void {
    this.closeListener = listener;
  }

  close(): void {
    this.finish(undefined);
  }

  /** The response to the outstanding request has arrived. The connection takes ownership of the bytes. */
  responded(response: Uint8Array): void {
    const request = this.outstanding;
    if (request === undefined) {
      this.ended(
        new CsError('ERR_MESSAGE_ERROR', `service ${this.service} sent a response without a request; report this`),
      );
      return;
    }
    this.outstanding = undefined;
    request.resolve!(response);
    this.pump();
  }

  /**
   * Passes an event to the reader in place. Returns the reader's copy, to be passed to `taken` once the event's memory is reclaimed.
   * Undefined means that the caller must copy the event and call `occurred`.
   */
  read(event: MessageView): unknown {
    if (this.eventReader === undefined || this.paused || this.earlyEvents.length > 0) return undefined;
    return this.eventReader.read(event);
  }

  taken(kept: unknown): void {
    this.eventReader!.take(kept);
  }

  /** An event has arrived. The connection takes ownership of the bytes. */
  occurred(event: Uint8Array): void {
    if (this.eventListener === undefined || this.paused) this.earlyEvents.push(event);
    else this.eventListener(event);
  }

  /** The wire accepts messages again. */
  drained(): void {
    this.wireFull = false;
    this.pump();
    if (!this.wireFull) this.settleGoingOut();
  }

  /** The peer or the transport has closed the connection. */
  ended(reason: Error): void {
    this.paused = false;
    this.giveEarlyEvents();
    this.finish(reason);
  }

  private get isFree(): boolean {
    return this.waiting.length === 0 && this.outstanding === undefined && !this.wireFull && this.end === undefined;
  }

  private giveEarlyEvents(): void {
    while (this.eventListener !== undefined && !this.paused && this.earlyEvents.length > 0) {
      this.eventListener(this.earlyEvents.shift()!);
    }
  }

  private settleGoingOut(): void {
    this.goingOut?.resolve();
    this.goingOut = undefined;
  }

  private settleSenders(): void {
    const gone = this.dequeued - Number(this.wire?.isHolding === true);
    while (this.senders.length > 0 && this.senders.at(0)!.until <= gone) this.senders.shift()!.resolve();
  }

  private checked(request: Bytes): Uint8Array {
    if (this.end !== undefined) throw this.closedError();
    const message = toBytes(request, 'a request');
    const maxBytes = this.wire?.maxBytes ?? Infinity;
    if (message.length <= maxBytes) return message;
    throw new CsError(
      'ERR_TOO_BIG',
      `a message of ${message.length} bytes is longer than the ${maxBytes} that ${this.service} accepts`,
    );
  }

  private enqueue(item: Waiting): void {
    this.waiting.push(item);
    this.waitingBytes += item.message.length;
    if (this.waitingBytes >= HIGH_WATERMARK) this.full = true;
    this.pump();
  }

  private pump(): void {
    let taken = 0;
    while (this.wire !== undefined && this.outstanding === undefined && !this.wireFull && taken < this.waiting.length) {
      const item = this.waiting[taken++]!;
      this.waitingBytes -= item.message.length;
      if (item.resolve !== undefined) this.outstanding = item;
      this.wireFull = !this.wire.write(item.message, item.resolve !== undefined);
    }
    if (taken > 0) this.waiting.splice(0, taken);
    this.dequeued += taken;
    if (this.senders.length > 0) this.settleSenders();
    // Hysteresis: each rejected `send` costs more than many messages.
    if (this.waitingBytes <= LOW_WATERMARK) this.full = false;
    if (!this.full && this.writableWaiters.length > 0)
      for (const waiter of this.writableWaiters.splice(0)) waiter.resolve();
  }

  private finish(reason: Error | undefined): void {
    if (this.end !== undefined) return;
    this.end = { reason };
    const error = this.closedError();
    this.outstanding?.reject(error);
    this.outstanding = undefined;
    for (const item of this.waiting.splice(0)) item.reject(error);
    for (const waiter of this.writableWaiters.splice(0)) waiter.reject(error);
    while (this.senders.length > 0) this.senders.shift()!.reject(error);
    this.settleGoingOut();
    this.wire?.close();
    // A wire within the daemon leads to the service's engine, which may be unloaded.
    this.wire = undefined;
    this.closeListener?.(reason);
  }

  private closedError(): Error {
    if (this.end?.reason instanceof CsError) return this.end.reason;
    const why = this.end?.reason === undefined ? 'was closed' : `ended: ${this.end.reason.message}`;
    return lostConnection(`the connection to service ${this.service} ${why}`);
  }
}
