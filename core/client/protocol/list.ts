/** Lists carry several messages as one. An entry is a u32 length, 4 bytes of padding and the data. */
import { setU32 } from '../../base/bytes.js';
import { MessageView } from '../../base/message-view.js';

export const ENTRY_HEADER_BYTES = 8;
/** Entries begin at multiples of this from the message's start. */
const ENTRY_ALIGNMENT = 8;
/** The offset of the size field in the header of an event. */
const SIZE_AT = 8;

const nothing = new Uint8Array(0);

/** The offset of the next entry of a list, if one ends at `end`. */
export function aligned(end: number): number {
  return (end + ENTRY_ALIGNMENT - 1) & -ENTRY_ALIGNMENT;
}

/** The data of the list entry at `at`, for a caller that passes it on at once: see `MessageView.piece`. */
export function entryData(list: MessageView, at: number): Uint8Array {
  return list.piece(at + ENTRY_HEADER_BYTES, list.u32(at));
}

/** The offset of the entry after the one at `at`, or the end of the list. */
export function nextEntry(list: MessageView, at: number): number {
  return aligned(at + ENTRY_HEADER_BYTES + list.u32(at));
}

/**
 * Describes a request that is equivalent to an entry of a list request, so that a transport may merge consecutive ones. Offsets count from
 * the start of the request. The list request has the usual header, the u32 key, the u32 at MERGED_AT, and the entries.
 */
export interface RequestMerging {
  readonly requestId: number;
  readonly listId: number;
  /** A u32 that all requests of a list share. */
  readonly keyAt: number;
  /** The u32 length of the data. */
  readonly lengthAt: number;
  readonly dataAt: number;
}

/** In a list request: the number of requests that were merged into it, or 0 if the client sent it as a list. */
export const MERGED_AT = 20;

/** Marks an event that several clients get, so that it is queued once. Its source reuses the object, and counts its events. */
export interface SharedEvent {
  serial: number;
}

/** Accepts events one by one, and possibly as a list. */
export interface EventSink {
  event(parts: readonly Uint8Array[]): void;
  eventList?(list: EventList): void;
}

/** A cursor over events that differ only in their data: each is the same header, followed by the data of one entry. */
export class EventList {
  /** The header. Its size field and the u32 data length at `lengthAt` are filled in for each event. */
  head: Uint8Array = nothing;
  lengthAt = 0;
  /** Holds `count` valid little-endian entries, from offset `at` to its end. */
  entries = new MessageView();
  at = 0;
  count = 0;
  shared: SharedEvent | undefined;
  private readonly parts: Uint8Array[] = [nothing, nothing];

  set(head: Uint8Array, lengthAt: number, entries: MessageView, at: number, count: number, shared?: SharedEvent): this {
    this.shared = shared;
    this.head = head;
    this.lengthAt = lengthAt;
    this.entries = entries;
    this.at = at;
    this.count = count;
    return this;
  }

  /** The first event, for a caller that passes it on at once. */
  get first(): readonly Uint8Array[] {
    const { head, parts } = this;
    const data = entryData(this.entries, this.at);
    setU32(head, SIZE_AT, head.length + data.length);
    setU32(head, this.lengthAt, data.length);
    parts[0] = head;
    parts[1] = data;
    return parts;
  }

  shift(): void {
    this.at = nextEntry(this.entries, this.at);
    this.count--;
  }

  /** Consumes the list. */
  sendTo(sink: EventSink): void {
    if (sink.eventList !== undefined) sink.eventList(this);
    else for (; this.count > 0; this.shift()) sink.event(this.first);
  }

  /** Leaves the cursor where it is. */
  forEach(visit: (parts: readonly Uint8Array[]) => void): void {
    const { at, count } = this;
    for (; this.count > 0; this.shift()) visit(this.first);
    this.at = at;
    this.count = count;
  }
}
