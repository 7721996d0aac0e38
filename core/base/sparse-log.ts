/**
 * Rate-limits a log line by logging only the 1st, 2nd, 4th, 8th ... event of a kind. Events that any host on the network can cause
 * must not fill the log, and not every caller has a clock to limit lines by time.
 */
export function isPowerOfTwo(count: number): boolean {
  return (count & (count - 1)) === 0;
}
