import type { Taken, Undelivered } from './messages.proto.js';

/** A quarter of the service's window per priority, so that the program never waits for the window to reopen. */
const EVENTS = 32;
const BYTES = 128 * 1024;

/** Acknowledges dispatched events to the service, in batches to keep the cost low. */
export class Receipts {
  private readonly taken = new Map<number, { events: number; bytes: number }>();

  constructor(private readonly send: (taken: Taken) => void) {}

  /** `bytes`: the event's encoded size. */
  event(priority: number, bytes: number): void {
    const of = this.taken.get(priority) ?? { events: 0, bytes: 0 };
    this.taken.set(priority, of);
    of.events++;
    of.bytes += bytes;
    if (of.events >= EVENTS || of.bytes >= BYTES) this.flush();
  }

  /** Reports a dropped retained event at once, because another subscription may be waiting for it. */
  undelivered(event: Undelivered): void {
    this.flush([], [event]);
  }

  /** Reports a dispatched loss notice at once, because the next loss needs a new notice. */
  loss(subscription: number): void {
    this.flush([subscription]);
  }

  private flush(losses: number[] = [], undelivered: Undelivered[] = []): void {
    const priorities = [...this.taken].map(([priority, of]) => ({ priority, ...of }));
    this.taken.clear();
    this.send({ priorities, losses, undelivered });
  }
}
