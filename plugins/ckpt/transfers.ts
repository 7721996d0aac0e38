import { SaError } from 'chorale/sdk/library';
import type { OwnerId } from 'chorale/sdk/engine';
import { lengthOf } from './copy.js';

export interface Transfer {
  readonly owner: OwnerId;
  readonly transfer: number;
  readonly parts: Uint8Array[];
}

/** Maximum bytes of incomplete requests per client; more is ERR_NO_RESOURCES. */
const MAX_TRANSFER_BYTES = 256 * 1024 * 1024;

/** Reassembles requests that are too large for one message. Each is applied as one operation, so that no reader sees half of it. */
export class Transfers {
  private readonly transfers = new Map<string, Transfer>();
  private readonly bytes = new Map<OwnerId, number>();

  /** Throws ERR_NO_RESOURCES, and then discards the transfer. */
  part(owner: OwnerId, transfer: number, data: Uint8Array): void {
    const key = `${owner}/${transfer}`;
    const bytes = (this.bytes.get(owner) ?? 0) + data.length;
    if (bytes > MAX_TRANSFER_BYTES) {
      this.take(owner, transfer);
      throw new SaError('ERR_NO_RESOURCES', `a client can send at most ${MAX_TRANSFER_BYTES} bytes at a time`);
    }
    this.bytes.set(owner, bytes);
    const known = this.transfers.get(key);
    if (known === undefined) this.transfers.set(key, { owner, transfer, parts: [data] });
    else known.parts.push(data);
  }

  /** Removes and returns the parts of a request, or undefined if it is unknown. */
  take(owner: OwnerId, transfer: number): Uint8Array[] | undefined {
    const key = `${owner}/${transfer}`;
    const known = this.transfers.get(key);
    if (known === undefined) return undefined;
    this.transfers.delete(key);
    const left = this.bytes.get(owner)! - lengthOf(known.parts);
    if (left === 0) this.bytes.delete(owner);
    else this.bytes.set(owner, left);
    return known.parts;
  }

  values(): IterableIterator<Transfer> {
    return this.transfers.values();
  }

  ownersGone(isGone: (owner: OwnerId) => boolean): void {
    for (const { owner, transfer } of [...this.transfers.values()]) if (isGone(owner)) this.take(owner, transfer);
  }
}
