import { u32At } from '../../../base/bytes.js';
import { Fifo } from '../../../base/fifo.js';
import type { Stamp } from '../../../host/causal/stamp.js';
import { EntryField } from '../wire.js';
import { Kind, type Decision } from './messages.js';

/** An ordered message that waits for the leader. Unless it `needsIndex`, it only follows the earlier ones. */
export interface Held {
  readonly needsIndex: boolean;
  readonly entry?: Uint8Array;
  handle(stamp?: Stamp): void;
}

/** Merges the leader's entries with the ring's, in the order that the leader has chosen, and drops repetitions. */
export class LogOrder {
  /** The last entry that has come from the ring under a leader. */
  lastTaken: Uint8Array | undefined;
  private readonly held = new Fifo<Held>();
  /** A `TAKE` can overtake its message, and the leader's later decisions then wait too. */
  private readonly decisions = new Fifo<{ readonly decision: Decision; readonly stamp: Stamp | undefined }>();
  /** By proposer. */
  private readonly lastNumbers = new Map<number, number>();

  constructor(private readonly accept: (entry: Uint8Array, waiter: number, stamp?: Stamp) => void) {}

  get holdsMessages(): boolean {
    return this.held.length > 0;
  }

  /** Returns false for a repetition. */
  append(entry: Uint8Array, waiter: number, stamp?: Stamp): boolean {
    const proposer = u32At(entry, EntryField.NODE);
    const number = u32At(entry, EntryField.NUMBER);
    const last = this.lastNumbers.get(proposer);
    if (last !== undefined && ((number - last) | 0) <= 0) return false;
    this.lastNumbers.set(proposer, number);
    this.accept(entry, waiter, stamp);
    return true;
  }

  /** The entry with this header, if it waits for its `TAKE`. */
  heldEntry(header: Uint8Array): Uint8Array | undefined {
    for (let at = 0; at < this.held.length; at++) {
      const { entry } = this.held.at(at)!;
      if (header.every((byte, i) => byte === entry?.[i])) return entry;
    }
    return undefined;
  }

  hold(message: Held): void {
    if (!message.needsIndex && !this.holdsMessages) return message.handle();
    this.held.push(message);
    this.proceed();
  }

  /** Handles the oldest message that is held. */
  take(stamp: Stamp | undefined): void {
    this.lastTaken = this.held.at(0)!.entry;
    do this.held.shift()!.handle(stamp);
    while (this.held.at(0)?.needsIndex === false);
  }

  follow(decision: Decision, stamp: Stamp | undefined): void {
    this.decisions.push({ decision, stamp });
    this.proceed();
  }

  private proceed(): void {
    for (let next; (next = this.decisions.at(0)) !== undefined;) {
      const { decision, stamp } = next;
      if (decision.kind === Kind.TAKE && !this.holdsMessages) return;
      this.decisions.shift();
      if (decision.kind === Kind.TAKE) this.take(stamp);
      else this.append(decision.entry, decision.waiter, stamp);
    }
  }
}
