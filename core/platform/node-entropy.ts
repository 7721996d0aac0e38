import { randomFillSync } from 'node:crypto';
import type { Entropy } from '../base/entropy.js';

const POOL = 256;
const TWO_32 = 2 ** 32;

/** The Entropy of a running node: the operating system's random numbers, fetched 256 at a time. */
export class NodeEntropy implements Entropy {
  private readonly pool = new Uint32Array(POOL);
  private used = POOL;

  below(limit: number): number {
    if (!Number.isInteger(limit) || limit < 1 || limit > TWO_32) {
      throw new RangeError(`the limit of a random number is a whole number from 1 to 2^32, not ${limit}`);
    }
    // Rejection sampling: numbers past the last multiple of the limit are discarded to avoid modulo bias.
    const fair = TWO_32 - (TWO_32 % limit);
    for (;;) {
      if (this.used === POOL) {
        randomFillSync(this.pool);
        this.used = 0;
      }
      const number = this.pool[this.used++]!;
      if (number < fair) return number % limit;
    }
  }
}
