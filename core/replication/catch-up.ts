import { invariant } from '../base/invariant.js';
import type { Guarantee } from '../base/ring.js';
import type { TurnTask, Turns } from '../base/turns.js';
import type { ServiceRing } from '../host/contract/service-ring.js';
import type { RingTransfer } from './transfer/ring-transfer.js';

interface OwnMessage {
  readonly fn: number;
  readonly body: Uint8Array;
  readonly guarantee: Guarantee;
}

/**
 * The part of a state transfer that outlasts synchronization. The ring and all other services run meanwhile. Only this service's state
 * is frozen, so that the snapshot can be read incrementally.
 *
 * Messages of the service that were queued before the ring changed are delivered during the freeze. All members skip them, and their
 * senders retransmit them afterwards, ahead of anything newer. The freeze lasts until the next activation, also across rings.
 */
export class CatchUp {
  /** Messages of the service are skipped. */
  frozen = false;
  /** Only this node's messages are skipped, because it is joining. */
  private isWithheld = false;
  private skipped: OwnMessage[] = [];
  private unsent: OwnMessage[] = [];
  private armed = false;
  private readonly task: TurnTask;

  constructor(
    private readonly ring: ServiceRing,
    private readonly turns: Turns,
    private readonly transfer: () => Pick<RingTransfer<unknown>, 'step' | 'resume'> | undefined,
  ) {
    this.task = turns.task(() => this.proceed());
  }

  /** Nothing new may be multicast: it would be skipped, or overtake the retransmissions. */
  get blocks(): boolean {
    return this.frozen || this.isWithheld || this.unsent.length > 0;
  }

  get hasSkipped(): boolean {
    return this.skipped.length > 0;
  }

  begin(): void {
    const mayHaveSkipped = this.frozen || this.isWithheld;
    invariant(mayHaveSkipped || !this.hasSkipped, 'skipped messages wait only during a freeze', this.skipped.length);
    this.frozen = true;
    this.isWithheld = false;
    this.schedule();
  }

  /** Ends the freeze, but keeps this node's messages until `end`. */
  withhold(): void {
    this.frozen = false;
    this.isWithheld = true;
  }

  /** A message of this node was delivered, and all members have skipped it. */
  skip(fn: number, body: Uint8Array, guarantee: Guarantee): void {
    this.skipped.push({ fn, body: Uint8Array.from(body), guarantee });
  }

  /** These messages are not retransmitted. */
  discard(isDiscarded: (message: OwnMessage) => boolean): void {
    this.skipped = this.skipped.filter((message) => !isDiscarded(message));
    this.unsent = this.unsent.filter((message) => !isDiscarded(message));
  }

  end(): void {
    this.frozen = this.isWithheld = false;
    this.unsent = [...this.skipped, ...this.unsent];
    this.skipped = [];
    if (this.blocks) this.schedule();
  }

  /** Continues after the next token, after the client requests that wait for room. */
  schedule(): void {
    if (this.armed) return;
    this.armed = true;
    this.ring.whenRoom(() => {
      this.armed = false;
      this.task.run();
    });
  }

  /** Returns true if the next step need not wait for a message. */
  private proceed(): boolean {
    if (!this.blocks || this.isWithheld) return false;
    let hasMore = this.frozen && !this.ring.synchronizing;
    while (hasMore && (hasMore = this.transfer()?.step() ?? false) && !this.turns.shouldYield());
    if (this.ring.synchronizing || !this.send()) this.schedule();
    return hasMore;
  }

  /** Returns false if the ring's queue is full. */
  private send(): boolean {
    if (this.frozen) return this.transfer()?.resume() ?? true;
    const refused = this.unsent.findIndex(({ fn, body, guarantee }) => !this.ring.multicast(fn, [body], guarantee));
    this.unsent = refused < 0 ? [] : this.unsent.slice(refused);
    return refused < 0;
  }
}
