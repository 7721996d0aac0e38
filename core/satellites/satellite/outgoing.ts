import { concat } from '../../base/bytes.js';
import type { Clock, Timer } from '../../base/clock.js';
import { EntryType, EntryWriter, FRAME_BYTES } from '../link/entries.js';
import { isAfter } from '../../relay/place.js';

/** What may be under way: then programs wait. One message may be longer. */
const MESSAGES_MOST = 64;
const BYTES_MOST = 256 << 10;

export interface OutgoingMessage {
  readonly number: number;
  readonly fn: number;
  readonly isSafe: boolean;
  readonly body: Uint8Array;
}

/**
 * What a satellite sends to groups, until it has come back in the ring's order: whatever becomes of parents, each message is in the order
 * once. They are numbered, and the numbers wrap around.
 */
export class Outgoing {
  private readonly messages: OutgoingMessage[] = [];
  private bytes = 0;
  private last = 0;
  /** How many of them the present parent has been given. */
  private given = 0;
  /** Names what the parent was told last of being heard. */
  private opening = 0;
  private write: ((entries: EntryWriter) => void) | undefined;
  private readonly turn: Timer;
  private waiting: (() => void)[] = [];
  /** A parent may have been given any of those that are here. */
  private wasGiven = false;
  /** The satellite's present one. */
  private run = 0;

  constructor(clock: Clock) {
    this.turn = clock.timer(() => this.give());
  }

  /** Nothing that was sent may still be on its way into the order. */
  get isSettled(): boolean {
    return this.messages.length === 0 || !this.wasGiven;
  }

  hasRoom(length: number): boolean {
    const { messages, bytes } = this;
    return messages.length === 0 || (messages.length < MESSAGES_MOST && bytes + length <= BYTES_MOST);
  }

  /** Takes a message, as what follows its header on the ring; the parts are copied. False: too much is under way. */
  send(fn: number, parts: readonly Uint8Array[], isSafe: boolean): boolean {
    const body = concat(parts);
    if (!this.hasRoom(body.length)) return false;
    this.last = (this.last + 1) >>> 0;
    this.messages.push({ number: this.last, fn, isSafe, body });
    this.bytes += body.length;
    if (this.write !== undefined && !this.turn.running) this.turn.start(0);
    return true;
  }

  /** Calls once, when something has come back. */
  whenRoom(listener: () => void): void {
    this.waiting.push(listener);
  }

  /** A parent speaks for this satellite from now on. Everything up to the number is in the order, and nothing behind it. */
  open(taken: number, opening: number, write: (entries: EntryWriter) => void): void {
    this.write = write;
    this.opening = opening;
    this.confirmed(taken);
    this.given = 0;
    this.give();
  }

  /** The parent is lost. */
  close(): void {
    this.write = undefined;
    this.turn.stop();
  }

  /** A message is in the order. What an earlier run has sent says nothing of this one. */
  cameBack(run: number, number: number): void {
    if (run === this.run) this.confirmed(number);
  }

  /** Everything up to this number is in the order. */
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

  /** The parent does not say this message on the ring: nobody waits for it. Gives what it was. */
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

  /** A run begins. Programs may have sent something already. */
  begin(run: number): void {
    this.run = run;
  }

  /** Nobody waits for any of it any more. */
  restart(): void {
    this.close();
    this.messages.length = 0;
    this.bytes = this.last = this.given = 0;
    this.wasGiven = false;
    this.waiting = [];
  }

  private roomMade(): void {
    const { waiting } = this;
    this.waiting = [];
    for (const listener of waiting) listener();
  }

  private give(): void {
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
