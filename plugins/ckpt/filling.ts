import { resultBuffer } from 'chorale/sdk/internal';

/** The result of a read, whose bytes from `filled` on are still to come. */
export interface Filling {
  readonly whole: Uint8Array;
  readonly filled: number;
}

/** Copies the first part of a result with these sizes. It goes into the program's `buffer`, unless that was transferred meanwhile. */
export function fillingOf(first: Uint8Array, sizes: readonly number[], buffer?: Uint8Array): Filling {
  const length = sizes.reduce((sum, size) => sum + size, 0);
  const whole =
    buffer !== undefined && buffer.length > 0 && buffer.length >= length
      ? buffer.subarray(0, length)
      : resultBuffer(length);
  whole.set(first);
  return { whole, filled: first.length };
}
