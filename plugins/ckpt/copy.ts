import type { Steps } from 'chorale/sdk/engine';
import { lengthOf } from 'chorale/sdk/internal';

/** The bytes in one step. */
const PIECE_BYTES = 256 * 1024;

export function* copyInSteps(source: Uint8Array, target: Uint8Array, offset: number): Steps {
  if (source.length <= PIECE_BYTES) return target.set(source, offset);
  for (let at = 0; at < source.length; at += PIECE_BYTES) {
    target.set(source.subarray(at, at + PIECE_BYTES), offset + at);
    yield;
  }
}

export function* concatInSteps(parts: readonly Uint8Array[]): Steps<Uint8Array> {
  const whole = new Uint8Array(lengthOf(parts));
  let at = 0;
  for (const part of parts) {
    if (at > 0) yield;
    yield* copyInSteps(part, whole, at);
    at += part.length;
  }
  return whole;
}
