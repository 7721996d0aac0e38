import { SaError } from '../protocol/ais/error.js';

/** The track flags common to all B.01.01 services. */
export const TrackFlags = { CURRENT: 0x01, CHANGES: 0x02, CHANGES_ONLY: 0x04 } as const;

/** Whether change notifications contain all entries or only the changed ones. */
export type TrackMode = 'changes' | 'changes only';

/** The decoded flags of a `...Track` call. */
export interface TrackRequest {
  readonly current: boolean;
  /** Undefined if no changes are requested; existing tracking then continues. */
  readonly mode: TrackMode | undefined;
}

/** Reads track flags. Throws ERR_BAD_FLAGS for none, an unknown bit, or CHANGES with CHANGES_ONLY. */
export function readTrackFlags(flags: number): TrackRequest {
  const { CURRENT, CHANGES, CHANGES_ONLY } = TrackFlags;
  const both = CHANGES | CHANGES_ONLY;
  if (!Number.isInteger(flags) || flags <= 0 || flags > (CURRENT | both) || (flags & both) === both) {
    throw new SaError('ERR_BAD_FLAGS', 'give CURRENT, CHANGES or CHANGES_ONLY, or CURRENT with one of the two');
  }
  const mode = (flags & CHANGES) !== 0 ? 'changes' : (flags & CHANGES_ONLY) !== 0 ? 'changes only' : undefined;
  return { current: (flags & CURRENT) !== 0, mode };
}

/**
 * A notification buffer, which a C program passes by pointer. `capacity` is the maximum number of entries; without it the library
 * sizes `notification` as needed.
 */
export interface TrackBuffer<N> {
  readonly capacity?: number;
  /** Entries written, or with ERR_NO_SPACE: entries needed. */
  numberOfItems: number;
  notification: N[];
}

/** Throws ERR_INVALID_PARAM if the buffer cannot hold at least one entry. */
export function checkBuffer({ capacity }: { readonly capacity?: number }): void {
  if (capacity === undefined || (Number.isInteger(capacity) && capacity >= 1)) return;
  throw new SaError('ERR_INVALID_PARAM', 'the buffer has no room for an entry; give a capacity of 1 or more, or none');
}

/** Fills a buffer with the entries. Throws ERR_NO_SPACE, with the required count in `numberOfItems`. */
export function fillBuffer<N>(buffer: TrackBuffer<N>, entries: readonly N[]): void {
  const { capacity = Infinity } = buffer;
  buffer.numberOfItems = entries.length;
  if (entries.length > capacity) {
    throw new SaError(
      'ERR_NO_SPACE',
      `there are ${entries.length} entries, but the buffer holds ${capacity}; increase its capacity`,
    );
  }
  buffer.notification = [...entries];
}
