import type { Configuration } from '../../base/ring.js';
import type { FrameMemory } from '../../totem/net/frame-memory.js';
import { OUTPUTS } from './format.js';

/** Positions in OUTPUTS. */
const Output = { FRAMES: 0, CLIENTS: 1, STORE: 2, MEMBERSHIP: 3 } as const;
/** Kinds of output to a client. END: the node has ended the connection. HELD: a request has to wait. */
export const ToClient = { RESPONSE: 1, EVENT: 2, END: 3, ADMITTED: 4, REFUSED: 5, HELD: 6 } as const;
const encoder = new TextEncoder();
const SPREAD = 0x9e3779b1 | 0;

/** Running digests of a node's outputs, one per kind. They detect divergence and are not cryptographic. */
export class OutputDigest {
  /** By position in OUTPUTS. */
  readonly counts = new Float64Array(OUTPUTS.length);
  readonly hashes = new Int32Array(OUTPUTS.length);

  sent(to: number, frames: FrameMemory, frame: number, length: number): void {
    this.begin(Output.FRAMES, to);
    this.view(Output.FRAMES, frames.view, frames.offsetOf(frame), length);
  }

  /** @param content the parts of a message, or the cs_error_t of an END */
  toClient(what: number, connection: number, content?: readonly Uint8Array[] | number): void {
    this.begin(Output.CLIENTS, (what << 24) ^ connection);
    if (typeof content === 'number') this.number(Output.CLIENTS, content);
    else if (content !== undefined) for (const part of content) this.bytes(Output.CLIENTS, part);
  }

  saved(key: string, bytes: Uint8Array): void {
    this.begin(Output.STORE, bytes.length);
    this.bytes(Output.STORE, encoder.encode(key));
    this.bytes(Output.STORE, bytes);
  }

  configured({ kind, ringId, members }: Configuration): void {
    this.begin(Output.MEMBERSHIP, kind === 'regular' ? 1 : 0);
    for (const number of [ringId.representative, ringId.seq, ...members]) this.number(Output.MEMBERSHIP, number);
  }

  /** Starts an output of this kind, and digests a number that identifies it. */
  private begin(kind: number, number: number): void {
    this.counts[kind]!++;
    this.number(kind, number);
  }

  /** Adds a 32-bit number to the current output. */
  private number(kind: number, number: number): void {
    const hash = Math.imul(this.hashes[kind]! ^ number, SPREAD);
    this.hashes[kind] = hash ^ (hash >>> 15);
  }

  private view(kind: number, view: DataView, offset: number, length: number): void {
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

  private bytes(kind: number, bytes: Uint8Array): void {
    let hash = this.hashes[kind]! ^ bytes.length;
    for (let i = 0; i < bytes.length; i++) {
      hash = Math.imul(hash ^ bytes[i]!, SPREAD);
      hash ^= hash >>> 15;
    }
    this.hashes[kind] = hash;
  }
}
