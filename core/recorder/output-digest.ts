import { OUTPUTS } from './format.js';

const SPREAD = 0x9e3779b1 | 0;

/** Running digests of a node's outputs, one per kind. They detect divergence and are not cryptographic. */
export class OutputDigest {
  /** By position in OUTPUTS. */
  readonly counts = new Float64Array(OUTPUTS.length);
  readonly hashes = new Int32Array(OUTPUTS.length);

  /** Starts an output of this kind, and digests a number that identifies it. */
  begin(kind: number, number: number): void {
    this.counts[kind]!++;
    this.number(kind, number);
  }

  /** Adds a 32-bit number to the current output. */
  number(kind: number, number: number): void {
    const hash = Math.imul(this.hashes[kind]! ^ number, SPREAD);
    this.hashes[kind] = hash ^ (hash >>> 15);
  }

  view(kind: number, view: DataView, offset: number, length: number): void {
    let hash = this.hashes[kind]! ^ length;
    const end = offset + length;
    for (; offset + 4 <= end; offset += 4) {
      hash = Math.imul(hash ^ view.getInt32(offset, true), SPREAD);
      hash ^= hash >>> 15;
    }
    for (; offset < end; offset++) {
      hash = Math.imul(hash ^ view.getUint8(offset), SPREAD);
      hash ^= hash >>> 15;
    }
    this.hashes[kind] = hash;
  }

  bytes(kind: number, bytes: Uint8Array): void {
    let hash = this.hashes[kind]! ^ bytes.length;
    for (let i = 0; i < bytes.length; i++) {
      hash = Math.imul(hash ^ bytes[i]!, SPREAD);
      hash ^= hash >>> 15;
    }
    this.hashes[kind] = hash;
  }

  parts(kind: number, parts: readonly Uint8Array[]): void {
    for (const part of parts) this.bytes(kind, part);
  }
}

/** Positions in OUTPUTS. */
export const Output = { FRAMES: 0, CLIENTS: 1, STORE: 2, MEMBERSHIP: 3 } as const;
