import { Fifo } from '../../base/fifo.js';
import type { Synchronous } from '../../base/synchronous.js';

/**
 * - `handled`: the receiver's handler has run, once.
 * - `left`: the receiver or its engine has left first. Its handler has run once or not at all.
 * - `absent`: nothing was handled, because the node does not take part in the service, or cannot read the message.
 * - `full`: nothing was sent, because the message is too long, or the sender has ignored the back-pressure.
 */
export type SendOutcome = 'handled' | 'left' | 'absent' | 'full';

export interface Outgoing {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly done: ((outcome: SendOutcome) => Synchronous) | undefined;
}

/** No further message leaves while the receiver has not handled this much, which bounds its memory. */
const WINDOW_BYTES = 1024 * 1024;
const CROWDED_BYTES = 2 * WINDOW_BYTES;
const MAX_BYTES = 64 * 1024 * 1024;
/** The estimated memory of a message without its bytes. */
const MESSAGE_BYTES = 256;

/** The messages to one run of one node's engine that have no outcome yet. */
export class SendQueue {
  private readonly messages = new Fifo<Outgoing>();
  private bytes = 0;
  /** This many at the front have been sent on the present ring. */
  private sent = 0;
  private sentBytes = 0;

  constructor(readonly run: number) {}

  get isEmpty(): boolean {
    return this.messages.length === 0;
  }

  get isCrowded(): boolean {
    return this.bytes >= CROWDED_BYTES;
  }

  get isFull(): boolean {
    return this.bytes >= MAX_BYTES;
  }

  add(message: Outgoing): void {
    this.messages.push(message);
    this.bytes += sizeOf(message);
  }

  /** The next message to send, if the window has room. */
  next(): Outgoing | undefined {
    const message = this.sentBytes < WINDOW_BYTES ? this.messages.at(this.sent) : undefined;
    if (message === undefined) return undefined;
    this.sent++;
    this.sentBytes += sizeOf(message);
    return message;
  }

  /** All messages have to be sent again. */
  rewind(): void {
    this.sent = this.sentBytes = 0;
  }

  /** Removes the messages up to this number. */
  takeThrough(number: number): Outgoing[] {
    const taken = [];
    for (let first; (first = this.messages.at(0)) !== undefined && first.number <= number; this.messages.shift()) {
      taken.push(first);
      this.bytes -= sizeOf(first);
      if (this.sent === 0) continue;
      this.sent--;
      this.sentBytes -= sizeOf(first);
    }
    return taken;
  }
}

function sizeOf({ bytes }: Outgoing): number {
  return MESSAGE_BYTES + bytes.length;
}
