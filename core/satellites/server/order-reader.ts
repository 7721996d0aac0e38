import { MessageView } from '../../base/message-view.js';
import { formatRingId, sameRing } from '../../base/ring.js';
import { ENTRY_HEAD, EntryType, EntryWriter, FRAME_BYTES } from '../link/entries.js';
import { isAfter, isNowhere } from '../../relay/place.js';
import type { Place } from '../../relay/place.js';
import { firstBehind } from '../../relay/order-log.js';
import type { OrderChunk, OrderLog } from '../../relay/order-log.js';
import { audienceOf } from '../link/group-entries.js';

/** A chunk with what readers choose by. */
export interface LoggedChunk extends OrderChunk {
  /** The group that each entry is about; empty: it is for all. */
  readonly groups: readonly string[];
  /** The satellite that each entry is for; 0: for all that are in the group. */
  readonly satellites: Uint32Array;
}

const FOR_ONE: ReadonlySet<number> = new Set([EntryType.GROUP, EntryType.LEFT, EntryType.CONFIRM]);

/** A unit that was read, and where its reader is behind it. */
export interface Reading {
  /** Frames to send; none if there was nothing for the satellite. */
  readonly bodies: readonly Uint8Array[];
  readonly next: number;
  readonly place: Place;
  /** Satellites that have entries of their own in this part of the log. */
  readonly named: ReadonlySet<number>;
}

/** What one satellite reads of the order: the changes and messages of the groups that it is in, from its place on. */
export class OrderReader {
  /** What the satellite was told last. */
  private told: Place | undefined;
  /** Missing when the groups have changed. */
  private groupsText: string | undefined;

  /**
   * @param next number of the chunk to read
   * @param place it has everything up to here
   * @param groups that it is in there
   */
  constructor(
    private readonly log: OrderLog<LoggedChunk>,
    private readonly satellite: number,
    private next: number,
    private place: Place,
    private readonly groups: Set<string>,
  ) {}

  /** What the satellite lacks is not in the log, which has not waited for it, or has gone on without what it said elsewhere. */
  get isLost(): boolean {
    return !this.log.has(this.satellite, this.next);
  }

  get isAtEnd(): boolean {
    return this.next === this.log.end;
  }

  /** Readers with the same start read the same, but for those that are named in it. */
  get start(): string {
    this.groupsText ??= JSON.stringify([...this.groups].sort());
    return `${this.next} ${formatRingId(this.place.ringId)} ${this.place.frame} ${this.groupsText}`;
  }

  /** Goes on behind what another one with the same start has read. */
  skip({ bodies, next, place }: Reading): void {
    this.next = next;
    this.place = place;
    if (bodies.length > 0) this.told = place;
  }

  /** The next unit. */
  read(): Reading {
    const { log } = this;
    const named = new Set<number>();
    const frames: EntryWriter[] = [];
    let frame = new EntryWriter(this.place, true);
    const empty = frame.length;
    while (this.next < log.end) {
      const chunk = log.at(this.next);
      const isFirst = frames.length === 0 && frame.length === empty;
      // What has to be taken as a whole begins a unit.
      if (chunk.isStep && !isFirst) break;
      let i = firstBehind(chunk, this.place);
      for (; i < chunk.frames.length; i++) {
        if (frame.length > FRAME_BYTES) {
          if (!chunk.isStep && isBorder(chunk, i)) break;
          frames.push(frame.goesOn());
          frame = new EntryWriter(this.place, true);
        }
        if (chunk.satellites[i] !== 0) named.add(chunk.satellites[i]!);
        if (this.wants(chunk, i)) frame.put(entryAt(chunk, i));
      }
      const isWhole = i === chunk.frames.length;
      const { ringId } = chunk.sections.at(-1)!;
      this.moveTo({ ringId, frame: isWhole ? chunk.through : chunk.frames[i - 1]! });
      if (!isWhole) break;
      this.next++;
      if (chunk.isStep || frame.length > FRAME_BYTES) break;
    }
    const { next, place } = this;
    if (frames.length === 0 && frame.length === empty) return { bodies: [], next, place, named };
    this.told = place;
    return { bodies: [...frames, frame].map((one) => one.endAt(place).bytes), next, place, named };
  }

  /** A unit without entries that says how far the satellite has everything; undefined: it knows. */
  tellPlace(): Uint8Array | undefined {
    const { log } = this;
    if (this.isAtEnd && log.place !== undefined) this.moveTo(log.place);
    const { place, told } = this;
    if (isNowhere(place)) return undefined;
    if (told !== undefined && sameRing(told.ringId, place.ringId) && told.frame === place.frame) return undefined;
    this.told = place;
    return new EntryWriter(place, true).bytes;
  }

  /** Another parent may have told the satellite more than this one knows yet. */
  private moveTo(place: Place): void {
    const isBehind = sameRing(place.ringId, this.place.ringId) && !isAfter(place.frame, this.place.frame);
    if (!isBehind) this.place = place;
  }

  private wants(chunk: LoggedChunk, i: number): boolean {
    const satellite = chunk.satellites[i]!;
    const group = chunk.groups[i]!;
    if (satellite === 0) return group === '' || this.groups.has(group);
    if (satellite !== this.satellite) return false;
    const type = typeAt(chunk, i);
    if (type === EntryType.GROUP) this.groups.add(group);
    else if (type === EntryType.LEFT) this.groups.delete(group);
    this.groupsText = undefined;
    return true;
  }
}

/** Whether a frame ends before this entry. */
function isBorder({ frames }: LoggedChunk, i: number): boolean {
  return i > 0 && frames[i] !== frames[i - 1];
}

function startOf({ ends }: LoggedChunk, i: number): number {
  return i === 0 ? 0 : ends[i - 1]!;
}

function typeAt(chunk: LoggedChunk, i: number): number {
  return chunk.bytes[startOf(chunk, i)]!;
}

function entryAt(chunk: LoggedChunk, i: number): Uint8Array {
  return chunk.bytes.subarray(startOf(chunk, i), chunk.ends[i]);
}

export function indexed(chunk: OrderChunk): LoggedChunk {
  const { ends, bytes } = chunk;
  const groups: string[] = [];
  const satellites = new Uint32Array(ends.length);
  const whole = MessageView.over(bytes);
  const body = new MessageView();
  const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let at = 0;
  ends.forEach((end, i) => {
    body.set(bytes, data, at + ENTRY_HEAD, end - at - ENTRY_HEAD, true);
    const { group, satellite } = audienceOf(body, FOR_ONE.has(whole.u8(at)));
    groups.push(group);
    satellites[i] = satellite;
    at = end;
  });
  return { ...chunk, groups, satellites };
}
