import { randomInt } from 'node:crypto';
import type { Entropy } from '../base/entropy.js';

/** The Entropy of a running node: the operating system's random numbers. */
export class NodeEntropy implements Entropy {
  below(limit: number): number {
    if (!Number.isInteger(limit) || limit < 1 || limit > 2 ** 32) {
      throw new RangeError(`the limit of a random number is a whole number from 1 to 2^32, not ${limit}`);
    }
    return randomInt(limit);
  }
}
