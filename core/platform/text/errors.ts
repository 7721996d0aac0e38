/** @internal An input exceeds its limit. */
export class TooLargeError extends Error {}
