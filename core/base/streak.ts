/** At this length, too few of a waiting sender's messages are delayed to affect their p99. */
const MAX_LENGTH = 256;
/** So many right predictions make up for the wrong one at the end of a streak. */
const ENOUGH_HITS = 4;

/**
 * Counts a node's messages in quick succession, to predict that another follows, which can carry the news of its predecessor. A wrong
 * prediction delays that news, and the sender may be waiting for its effect on another node. So a streak that ends as soon as it is
 * relied on makes the next one count for longer.
 */
export class Streak {
  private length = 0;
  private neededLength: number;

  constructor(private readonly minLength: number) {
    this.neededLength = minLength;
  }

  get expectsMore(): boolean {
    return this.length >= this.neededLength;
  }

  reset(): void {
    this.length = 0;
    this.neededLength = this.minLength;
  }

  extend(): void {
    this.length++;
  }

  end(): void {
    const hits = this.length - this.neededLength;
    if (hits >= ENOUGH_HITS) this.neededLength = this.minLength;
    else if (hits >= 0) this.neededLength = Math.min(4 * this.neededLength, MAX_LENGTH);
    this.length = 0;
  }
}
