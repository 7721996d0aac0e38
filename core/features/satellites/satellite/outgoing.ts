import { concat } from '../../../base/bytes.js';
import type { Clock, Timer } from '../../../base/clock.js';
import { EntryType, EntryWriter, FRAME_BYTES } from '../link/entries.js';
import { isAfter } from '../../../replication/order-log/place.js';

/** Limits of unconfirmed messages, beyond which programs wait. The last may have any length, or short ones would keep it out. */
const MAX_MESSAGES = 64;
const MAX_BYTES = 256 << 10;

export interface OutgoingMessage {
  readonly number: number;
  readonly fn: number;
  readonly isSafe: boolean;
  readonly body: Uint8Array;
}

/**
 * Keeps a satellite's group messages until they come back in the ring's total order, so that each is ordered exactly once even if
 * parents fail. Message numbers wrap around.
 */
export class Outgoing {
  private readonly messages: OutgoingMessage[] = [];
  private bytes = 0;
  private last = 0;
  /** The number of `messages` that were sent to the current parent. */
  private given = 0;
  /** The opening from the last TAKEN entry. The parent ignores messages that carry another one. */
  private opening = 0;
  private write: ((entries: EntryWriter) => void) | undefined;
  private readonly turn: Timer;
  private readonly waiting: (() => void)[] = [];
  /** A parent may have received some of `messages`. */
  private wasGiven = false;
  /** The satellite's current run. Programs may have queued messages before it began. */
  run = 0;

  constructor(clock: Clock) {
    this.turn = clock.timer(() => this.give());
  }

  /** No message can still be on its way into the total order. */
  get isSettled(): boolean {
    return this.messages.length === 0 || !this.wasGiven;
  }

  get hasRoom(): boolean {
    return this.messages.length < MAX_MESSAGES && this.bytes < MAX_BYTES;
  }

  /** Queues a copy of a message, without its ring header. Returns false if too many messages are unconfirmed. */
  send(fn: number, parts: readonly Uint8Array[], isSafe: boolean): boolean {
    if (!this.hasRoom) return false;
    const body = concat(parts);
    this.last = (this.last + 1) >>> 0;
    this.messages.push({ number: this.last, fn, isSafe, body });
    this.bytes += body.length;
    if (this.write !== undefined && !this.turn.running) this.turn.start(0);
    return true;
  }

  /** Calls the listener once, when a message has left the queue and earlier listeners have left room. */
  whenRoom(listener: () => void): void {
    this.waiting.push(listener);
  }

  /** A parent has become this satellite's proxy. Messages up to number `taken` are ordered, and no later one is. */
  open(taken: number, opening: number, write: (entries: EntryWriter) => void): void {
    this.write = write;
    this.opening = opening;
    this.confirmed(taken);
    this.given = 0;
    this.give();
  }

  /** Called when the parent is lost. */
  close(): void {
    this.write = undefined;
    this.turn.stop();
  }

  /** Confirms a message that the ring has ordered. Messages of an earlier run are ignored. */
  cameBack(run: number, number: number): void {
    if (run === this.run) this.confirmed(number);
  }

  /** Drops all messages up to this number. */
  private confirmed(number: number): void {
    const { messages } = this;
    let count = 0;
    while (count < messages.length && !isAfter(messages[count]!.number, number)) {
      this.bytes -= messages[count++]!.body.length;
    }
    if (count === 0) return;
    messages.splice(0, count);
    this.given = Math.max(0, this.given - count);
    this.roomMade();
  }

  /** Removes and returns a message that the parent refused to multicast. */
  refused(number: number): OutgoingMessage | undefined {
    const { messages } = this;
    const at = messages.findIndex((message) => message.number === number);
    if (at < 0) return undefined;
    const [message] = messages.splice(at, 1);
    this.bytes -= message!.body.length;
    if (at < this.given) this.given--;
    this.roomMade();
    return message;
  }

  /** Discards all messages. The listeners stay, because an Outbox does not register twice. */
  restart(): void {
    this.close();
    this.messages.length = 0;
    this.bytes = this.last = this.given = 0;
    this.wasGiven = false;
  }

  private roomMade(): void {
    // A listener that takes all the room and wants more goes to the end of the line.
    for (let left = this.waiting.length; left > 0 && this.hasRoom; left--) this.waiting.shift()?.();
  }

  /** Writes the queued messages to the parent now. */
  give(): void {
    const { messages, write } = this;
    this.turn.stop();
    while (write !== undefined && this.given < messages.length) {
      this.wasGiven = true;
      const entries = new EntryWriter();
      while (this.given < messages.length && entries.length < FRAME_BYTES) {
        const { number, fn, isSafe, body } = messages[this.given++]!;
        entries.add(EntryType.SEND, (writer) => writer.u32(number).u32(this.opening).u32(Number(isSafe)).put(body), fn);
      }
      write(entries);
    }
  }
}
