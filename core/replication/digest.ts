import type { Steps } from '../base/turns.js';
import type { Deadline } from './expiries.js';

const OFFSET = 0x811c9dc5;

/** A 32-bit hash that continues from `seed`. It detects accidents, and is not cryptographic. */
export function hashOf(bytes: Uint8Array, seed = 0): number {
  return endHash(mix(seed ^ OFFSET, bytes), bytes.length);
}

/** `hashOf` without a seed, with a step for each `stepBytes`. */
export function* hashInSteps(bytes: Uint8Array, stepBytes: number): Steps<number> {
  let hash = OFFSET;
  for (let at = 0; at < bytes.length; at += stepBytes) {
    yield;
    hash = mix(hash, bytes.subarray(at, at + stepBytes));
  }
  return endHash(hash, bytes.length);
}

function mix(start: number, bytes: Uint8Array): number {
  let hash = start | 0;
  for (let at = 0; at < bytes.length; at++) {
    hash = Math.imul(hash ^ bytes[at]!, 0x5bd1e995);
    hash ^= hash >>> 15;
  }
  return hash;
}

function endHash(mixed: number, length: number): number {
  const hash = Math.imul(mixed ^ length, 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

const encoder = new TextEncoder();

/** The digest of a replicated state, which is computed from the records of its snapshot and from its deadlines. */
export class StateDigest {
  /** The sum of the records' hashes, which ignores their order. Stored checkpoints have it, and release 0.7.0 compares it. */
  sum = 0;
  private chain = 0;
  private deadlines = 0;

  /** Covers the records, their order, and the keys and stamps of the deadlines. */
  get whole(): number {
    return (this.chain ^ this.deadlines) >>> 0;
  }

  addRecord(record: Uint8Array): void {
    this.addHash(hashOf(record));
  }

  /** Adds the record that has this hash. */
  addHash(hash: number): void {
    this.sum = (this.sum + hash) >>> 0;
    const mixed = Math.imul(this.chain ^ hash, 0x5bd1e995);
    this.chain = mixed ^ (mixed >>> 15);
  }

  /** Each node times a deadline on its own clock, and an announcement names it by key and stamp. So only those two count. */
  addDeadline({ key, stamp }: Pick<Deadline, 'key' | 'stamp'>): void {
    this.deadlines = (this.deadlines + hashOf(encoder.encode(`${stamp} ${key}`))) >>> 0;
  }
}
