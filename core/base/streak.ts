/** The cost of a wrong prediction, in messages. One delay in so many does not affect their p99. */
const MISS_COST = 256;
/** Four right predictions make up for a wrong one. */
const HIT_GAIN = MISS_COST / 4;
/** Jitter causes a few wrong predictions in a row by chance. */
const MAX_CREDIT = 4 * MISS_COST;

/**
 * Counts a node's messages in quick succession, to predict that another follows, which can carry the news of its predecessor. A wrong
 * prediction delays that news, and the sender may be waiting for its effect on another node.
 *
 * The invariant: wrong predictions are paid for by messages and by right predictions, and none is made while in debt.
 */
export class Streak {
  private length = 0;
  private credit = MAX_CREDIT;

  constructor(private readonly minLength: number) {}

  get expectsMore(): boolean {
    return this.length >= this.minLength && this.credit >= 0;
  }

  reset(): void {
    this.length = 0;
    this.credit = MAX_CREDIT;
  }

  extend(): void {
    this.add(this.expectsMore ? HIT_GAIN : 1);
    this.length++;
  }

  end(): void {
    this.add(this.expectsMore ? -MISS_COST : 1);
    this.length = 0;
  }

  private add(credit: number): void {
    this.credit = Math.min(this.credit + credit, MAX_CREDIT);
  }
}
