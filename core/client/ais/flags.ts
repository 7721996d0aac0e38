import { SaError } from '../protocol/ais/error.js';

/** Throws ERR_BAD_FLAGS unless `flags` is an integer with only bits of `known`. */
export function checkFlags(flags: number, known: number): void {
  // The range check is needed because bit operations use only the lower 32 bits.
  if (Number.isInteger(flags) && flags >= 0 && flags <= known && (flags | known) === known) return;
  throw new SaError('ERR_BAD_FLAGS', `flags ${String(flags)} are invalid; use a subset of the bits ${known}, or 0`);
}
