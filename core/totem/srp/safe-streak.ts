const MIN_LENGTH = 4;
/** At this length, too few of a waiting sender's messages are delayed to affect their p99. */
const MAX_LENGTH = 256;

/**
 * Counts a node's safe messages in quick succession, to predict whether another follows. That one can tell the other members that
 * its predecessor is safe. A wrong prediction delays their delivery, which the sender may be waiting for. So a streak that ends as
 * soon as it is relied on makes the next one count for longer.
 */
export class SafeStreak {
  private length = 0;
  private neededLength = MIN_LENGTH;

  get expectsMore(): boolean {
    return this.length >= this.neededLength;
  }

  reset(): void {
    this.length = 0;
    this.neededLength = MIN_LENGTH;
  }

  extend(): void {
    this.length++;
  }

  end(): void {
    const saved = this.length - this.neededLength;
    if (saved >= MIN_LENGTH) this.neededLength = MIN_LENGTH;
    else if (saved >= 0) this.neededLength = Math.min(4 * this.neededLength, MAX_LENGTH);
    this.length = 0;
  }
}
