const SEED_LOW = 0xdeadbeef;
const SEED_HIGH = 0x41c6ce57;

/**
 * A 53-bit rolling hash of a sequence of changes: combines the previous digest with one change. Accidental collisions are negligible,
 * but it is not cryptographic.
 */
export function digestOf(before: number, parts: readonly Uint8Array[]): number {
  let low = SEED_LOW ^ (before >>> 0);
  let high = SEED_HIGH ^ Math.floor(before / 2 ** 32);
  for (const part of parts) {
    low = Math.imul(low ^ part.length, 2654435761);
    high = Math.imul(high ^ part.length, 1597334677);
    for (let i = 0; i < part.length; i++) {
      low = Math.imul(low ^ part[i]!, 2654435761);
      high = Math.imul(high ^ part[i]!, 1597334677);
    }
  }
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909);
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909);
  return 2 ** 32 * (high & 0x1fffff) + (low >>> 0);
}
