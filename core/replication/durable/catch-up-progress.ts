import type { Outbox } from '../../host/contract/outbox.js';
import { Fn, NO_EPOCH, pair } from './wire.js';

/**
 * Counts the steps of all members' catch-ups. Every member sees the parts of a transfer. Reading a disk and storing a snapshot send
 * nothing, so a member announces that work.
 */
export class CatchUpProgress {
  steps = 0;
  private work = 0;

  constructor(private readonly outbox: Outbox) {}

  /** Call it periodically, with a number that grows as this node's disk works. */
  announce(work: number, isCatchingUp: boolean): void {
    if (isCatchingUp && work !== this.work) this.outbox.send(Fn.ACK, pair(NO_EPOCH, 0));
    this.work = work;
  }
}
