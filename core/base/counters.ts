/*
 * A counter has 53 bits and never wraps, unless a released format gives it fewer. Such a counter uses `nextNumber`, or compares
 * with serial arithmetic within a bounded window.
 */

const U32 = 2 ** 32;

/** @internal The start of a 32-bit counter that no user sees. It wraps in every run, and not first after months. */
export const BELOW_WRAP = U32 - 3;

/** @internal The first free number after `last`. Numbers wrap from `limit` - 1 to 1, because 0 means "none". */
export function nextNumber(last: number, used: { has(number: number): boolean }, limit = U32): number {
  let number = last;
  do number = (number + 1) % limit;
  while (number === 0 || used.has(number));
  return number;
}

/** @internal The start of a counter whose numbers appear in dumps: 0, unless the simulator wants an early wrap. */
export function counterStart({ numbersBeforeWrap }: { readonly numbersBeforeWrap?: number }, limit = U32): number {
  return numbersBeforeWrap === undefined ? 0 : limit - 1 - numbersBeforeWrap;
}
