import { uninitialized } from 'chorale/sdk/internal';
import { SaError } from 'chorale/sdk/library';
import type { OwnerId, Steps } from 'chorale/sdk/engine';
import { concatInSteps } from './copy.js';

export interface Transfer {
  readonly owner: OwnerId;
  readonly transfer: number;
  readonly parts: Uint8Array[];
}

interface Incomplete extends Transfer {
  /** Has the announced length of the request. The parts are views of it as far as they fit, and then need no joining. */
  readonly whole: Uint8Array;
  length: number;
  /** A snapshot or a merge may still read the parts, so their memory must neither change nor be freed. */
  isShared: boolean;
}

/** A request that has arrived in parts. */
export interface Reassembled {
  /** The caller may keep and change it. */
  readonly body: Uint8Array;
  /** Frees the body, which has lived too long for a minor garbage collection, unless it is claimed. Nothing may have a view of it. */
  free(): void;
}

const unclaimed = new WeakSet<ArrayBufferLike>();

/** Makes the caller the owner of a reassembled request's whole buffer. Returns undefined if `view` lies in any other memory. */
export function claim(view: Uint8Array): ArrayBuffer | undefined {
  return unclaimed.delete(view.buffer) ? (view.buffer as ArrayBuffer) : undefined;
}

/** Whether `claim` would succeed. */
export function isClaimable(view: Uint8Array): boolean {
  return unclaimed.has(view.buffer);
}

/** Maximum bytes of incomplete requests per client; more is ERR_NO_RESOURCES. */
const MAX_TRANSFER_BYTES = 256 * 1024 * 1024;

/** Reassembles requests that are too large for one message. Each is applied as one operation, so that no reader sees half of it. */
export class Transfers {
  private readonly transfers = new Map<string, Incomplete>();
  /** By client. `announced` is not replicated, and must affect no result. */
  private readonly totals = new Map<OwnerId, { count: number; received: number; announced: number }>();

  /** Copies the data. Throws ERR_NO_RESOURCES, and then discards the transfer. */
  part(owner: OwnerId, transfer: number, data: Uint8Array, announced = 0): void {
    const total = this.totals.get(owner) ?? { count: 0, received: 0, announced: 0 };
    if (total.received + data.length > MAX_TRANSFER_BYTES) {
      this.remove(owner, transfer);
      throw new SaError('ERR_NO_RESOURCES', `a client can send at most ${MAX_TRANSFER_BYTES} bytes at a time`);
    }
    const key = `${owner}/${transfer}`;
    let known = this.transfers.get(key);
    if (known === undefined) {
      const whole = uninitialized(total.announced + announced <= MAX_TRANSFER_BYTES ? announced : 0);
      this.transfers.set(key, (known = { owner, transfer, parts: [], whole, length: 0, isShared: false }));
      this.totals.set(owner, total);
      total.count++;
      total.announced += whole.length;
    }
    const { whole, length: start } = known;
    known.length += data.length;
    total.received += data.length;
    const part = known.length <= whole.length ? whole.subarray(start, known.length) : new Uint8Array(data.length);
    part.set(data);
    known.parts.push(part);
  }

  /** Removes and returns a request, or undefined if it is unknown. */
  *take(owner: OwnerId, transfer: number): Steps<Reassembled | undefined> {
    const known = this.remove(owner, transfer);
    if (known === undefined) return undefined;
    const isReusable = known.length === known.whole.length && !known.isShared;
    const body = isReusable ? known.whole : yield* concatInSteps(known.parts);
    unclaimed.add(body.buffer);
    return { body, free: () => void claim(body)?.transfer(0) };
  }

  *values(): Generator<Transfer, void> {
    for (const transfer of this.transfers.values()) {
      transfer.isShared = true;
      yield transfer;
    }
  }

  ownersGone(isGone: (owner: OwnerId) => boolean): void {
    for (const { owner, transfer } of [...this.transfers.values()]) if (isGone(owner)) this.remove(owner, transfer);
  }

  private remove(owner: OwnerId, transfer: number): Incomplete | undefined {
    const key = `${owner}/${transfer}`;
    const known = this.transfers.get(key);
    if (known === undefined) return undefined;
    this.transfers.delete(key);
    const total = this.totals.get(owner)!;
    total.received -= known.length;
    total.announced -= known.whole.length;
    if (--total.count === 0) this.totals.delete(owner);
    return known;
  }
}
