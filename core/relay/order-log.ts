import type { RingId } from '../base/ring.js';
import { sameRing } from '../base/ring.js';
import { isAfter } from './place.js';
import type { Place } from './place.js';

/** Bytes that a log keeps besides its entries, for each and for each chunk. */
const ENTRY_COST = 32;
const CHUNK_COST = 200;

/** Entries of one ring, in a chunk. */
export interface Section {
  readonly ringId: RingId;
  /** Number of its first entry in the chunk; that of the next one if it has none. */
  readonly first: number;
}

/** A piece of the order that every member of the ring has: what may be relayed. */
export interface OrderChunk {
  /** The rings that its entries belong to, the oldest first. */
  readonly sections: readonly Section[];
  /** It leads from one ring to the next: all of it or nothing. */
  readonly isStep: boolean;
  /** Readers whose own messages are missing before its end: only another partition received them. */
  readonly unheard: readonly number[];
  /** On the last of the rings there is nothing before the end of this frame that is not here, or was before. */
  readonly through: number;
  /** Of each entry: the frame that it ends in, and where it ends in `bytes`. */
  readonly frames: Uint32Array;
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

/** The latest part of the ring's order, for readers outside the ring that are slow or come from another ring node. */
export class OrderLog<Chunk extends OrderChunk> {
  private readonly chunks: Chunk[] = [];
  /** Number of the first chunk that is kept. */
  first = 0;
  private bytes = 0;
  /** Numbers of the last chunks that lack something that a reader has said. */
  private readonly unheard = new Map<number, number>();
  /** Where the order begins for those who have nothing. */
  private head: Place | undefined;
  /** Everything behind this place is kept. */
  private begin: Place | undefined;

  constructor(private readonly most: number) {}

  /** Number of the next chunk. */
  get end(): number {
    return this.first + this.chunks.length;
  }

  /** How far the log goes; undefined: it has not begun. */
  get place(): Place | undefined {
    return this.head;
  }

  at(number: number): Chunk {
    return this.chunks[number - this.first]!;
  }

  add(chunk: Chunk): void {
    const { ringId } = chunk.sections.at(-1)!;
    for (const reader of chunk.unheard) this.unheard.set(reader, this.end);
    this.chunks.push(chunk);
    this.bytes += costOf(chunk);
    this.head = { ringId, frame: chunk.through };
    while (this.bytes > this.most && this.chunks.length > 1) this.forgetFirst();
  }

  /** Nothing has come up to this place that would be relayed. */
  passed(place: Place): void {
    this.begin ??= place;
    this.head = place;
  }

  /** Whether all that a reader needs is here from a chunk on: nothing is forgotten, and nothing that it has said is missing. */
  has(reader: number, from: number): boolean {
    return from >= this.first && from > (this.unheard.get(reader) ?? -1);
  }

  /** Number of the chunk from which on a reader reads that has everything up to a place; undefined: what it lacks is not known. */
  find(place: Place, reader: number): number | undefined {
    const from = this.behind(place);
    return from !== undefined && this.has(reader, from) ? from : undefined;
  }

  private behind(place: Place): number | undefined {
    for (let i = this.chunks.length - 1; i >= 0; i--) {
      const { sections, through } = this.chunks[i]!;
      const isHere = sections.some(({ ringId }) => sameRing(ringId, place.ringId));
      if (sameRing(sections.at(-1)!.ringId, place.ringId) && !isAfter(through, place.frame)) return this.first + i + 1;
      // On the same ring what lacks may begin in an earlier chunk.
      if (isHere && (i === 0 || this.isBefore(i - 1, place))) {
        return i === 0 && this.isForgotten(place) ? undefined : this.first + i;
      }
    }
    const { begin } = this;
    const isKnown = begin !== undefined && sameRing(begin.ringId, place.ringId) && !this.isForgotten(place);
    return isKnown ? this.first : undefined;
  }

  /** Whether all of a chunk is before the place. */
  private isBefore(i: number, place: Place): boolean {
    const { sections, through } = this.chunks[i]!;
    return !sameRing(sections.at(-1)!.ringId, place.ringId) || !isAfter(through, place.frame);
  }

  private isForgotten(place: Place): boolean {
    const { begin } = this;
    return begin !== undefined && sameRing(begin.ringId, place.ringId) && isAfter(begin.frame, place.frame);
  }

  private forgetFirst(): void {
    const chunk = this.chunks.shift()!;
    this.first++;
    this.bytes -= costOf(chunk);
    this.begin = { ringId: chunk.sections.at(-1)!.ringId, frame: chunk.through };
  }
}

/** Number of the first entry of a chunk that somebody lacks who has everything up to a place. */
export function firstBehind({ sections, frames }: OrderChunk, place: Place): number {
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
