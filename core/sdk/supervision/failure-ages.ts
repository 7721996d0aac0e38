import type { Clock } from '../../base/clock.js';

const MAX_TIMES = 1000;

/**
 * Tells how long ago a failure was. A failure is dated by the wall clock of the node that reported it, which may differ from this
 * node's by any amount. So this node measures the age on its monotonic clock, from the delivery of the report.
 *
 * @internal
 */
export class FailureAges {
  /** By the reported time, the oldest first. */
  private readonly deliveredAt = new Map<number, number>();

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly machine: { epochNs(): bigint },
  ) {}

  /** A report with this time is being applied. */
  delivered(timeMs: number): void {
    const { deliveredAt } = this;
    deliveredAt.set(timeMs, this.clock.now());
    if (deliveredAt.size > MAX_TIMES) deliveredAt.delete(deliveredAt.keys().next().value!);
  }

  ageOf(timeMs: number): number {
    const at = this.deliveredAt.get(timeMs);
    if (at !== undefined) return this.clock.now() - at;
    // A node that has joined since has only the wall clocks. A time far in the future must not count as recent until it has come.
    return Math.abs(Number(this.machine.epochNs() / 1_000_000n) - timeMs);
  }
}
