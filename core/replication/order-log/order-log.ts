import { Fifo } from '../../base/fifo.js';
import { sameRing, type RingId } from '../../base/ring.js';
import { isAfter, type Place } from './place.js';

/** Memory overhead in bytes per entry and per chunk. */
const ENTRY_COST = 32;
const CHUNK_COST = 200;

/** The entries of a chunk that belong to one ring. */
export interface Section {
  readonly ringId: RingId;
  /** Index of the section's first entry in the chunk. An empty section has the index of the next entry. */
  readonly first: number;
}

/** A part of the total order that every ring member has received, so it is safe to relay. */
export interface OrderChunk {
  /** The rings that the entries belong to, oldest first. */
  readonly sections: readonly Section[];
  /** The chunk spans a ring change and must be applied atomically. */
  readonly isStep: boolean;
  /** Readers whose own messages are missing before the end of the chunk, because only another partition received them. */
  readonly unheard: readonly number[];
  /** With this chunk, the last ring's entries are complete up to and including this frame. */
  readonly through: number;
  /** For each entry: the frame in which it ends, and its end offset in `bytes`. */
  readonly frames: Uint32Array;
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

/** The latest part of the ring's total order, for readers outside the ring that are slow or fail over from another ring node. */
export class OrderLog<Chunk extends OrderChunk> {
  private readonly chunks = new Fifo<Chunk>();
  /** Number of the oldest retained chunk. */
  first = 0;
  /** The bytes of all chunks so far, and that sum before each retained chunk. */
  private total = 0;
  private readonly offsets = new Fifo<number>();
  /** By reader: the number of the last chunk that lacks one of its messages. */
  private readonly unheard = new Map<number, number>();
  /** The latest position, where new readers start. Undefined if the log has not started. */
  place: Place | undefined;
  /** Everything after this position is retained. */
  private begin: Place | undefined;

  constructor(private readonly maxBytes: number) {}

  /** Number of the next chunk. */
  get end(): number {
    return this.first + this.chunks.length;
  }

  at(number: number): Chunk {
    return this.chunks.at(number - this.first)!;
  }

  /** The retained bytes from a chunk on. */
  bytesFrom(number: number): number {
    return this.total - (this.offsets.at(Math.max(0, number - this.first)) ?? this.total);
  }

  add(chunk: Chunk): void {
    const { ringId } = chunk.sections.at(-1)!;
    for (const reader of chunk.unheard) this.unheard.set(reader, this.end);
    this.chunks.push(chunk);
    this.offsets.push(this.total);
    this.total += costOf(chunk);
    this.place = { ringId, frame: chunk.through };
    while (this.bytesFrom(this.first) > this.maxBytes && this.chunks.length > 1) this.forgetFirst();
  }

  /** Advances the log to a position when there was nothing to relay. */
  passed(place: Place): void {
    this.begin ??= place;
    this.place = place;
  }

  /** Whether the log is complete for a reader from a chunk on: nothing is discarded, and none of the reader's messages is missing. */
  has(reader: number, from: number): boolean {
    return from >= this.first && from > (this.unheard.get(reader) ?? -1);
  }

  /** The chunk at which a reader resumes if it has everything up to `place`. Undefined if the log lacks what the reader needs. */
  find(place: Place, reader: number): number | undefined {
    const from = this.behind(place);
    return from !== undefined && this.has(reader, from) ? from : undefined;
  }

  private behind(place: Place): number | undefined {
    for (let i = this.chunks.length - 1; i >= 0; i--) {
      const { sections, through } = this.chunks.at(i)!;
      const isHere = sections.some(({ ringId }) => sameRing(ringId, place.ringId));
      if (sameRing(sections.at(-1)!.ringId, place.ringId) && !isAfter(through, place.frame)) return this.first + i + 1;
      // On the same ring, the missing entries may start in an earlier chunk.
      if (isHere && (i === 0 || this.isBefore(i - 1, place))) {
        return i === 0 && this.isForgotten(place) ? undefined : this.first + i;
      }
    }
    const { begin } = this;
    const isKnown = begin !== undefined && sameRing(begin.ringId, place.ringId) && !this.isForgotten(place);
    return isKnown ? this.first : undefined;
  }

  /** Whether a whole chunk precedes the position. */
  private isBefore(i: number, place: Place): boolean {
    const { sections, through } = this.chunks.at(i)!;
    return !sameRing(sections.at(-1)!.ringId, place.ringId) || !isAfter(through, place.frame);
  }

  private isForgotten(place: Place): boolean {
    const { begin } = this;
    return begin !== undefined && sameRing(begin.ringId, place.ringId) && isAfter(begin.frame, place.frame);
  }

  private forgetFirst(): void {
    const chunk = this.chunks.shift()!;
    this.offsets.shift();
    this.first++;
    this.begin = { ringId: chunk.sections.at(-1)!.ringId, frame: chunk.through };
  }
}

/** Index of the first entry of a chunk that comes after `place`. */
export function firstAfter({ sections, frames }: OrderChunk, place: Place): number {
  const section = sections.findLastIndex(({ ringId }) => sameRing(ringId, place.ringId));
  if (section < 0) return 0;
  const end = sections[section + 1]?.first ?? frames.length;
  let at = sections[section]!.first;
  while (at < end && !isAfter(frames[at]!, place.frame)) at++;
  return at;
}

function costOf({ bytes, frames }: OrderChunk): number {
  return bytes.length + ENTRY_COST * frames.length + CHUNK_COST;
}
