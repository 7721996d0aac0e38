import { MessageView } from '../../../base/message-view.js';
import { formatRingId, sameRing } from '../../../base/ring.js';
import { ENTRY_HEAD, EntryType, EntryWriter, FRAME_BYTES } from '../link/entries.js';
import { isAfter, isNowhere, type Place } from '../../../replication/order-log/place.js';
import { firstAfter, type OrderChunk, type OrderLog } from '../../../replication/order-log/order-log.js';
import { audienceOf } from '../link/group-entries.js';

/** A chunk with the index by which readers filter its entries. */
export interface LoggedChunk extends OrderChunk {
  /** The group of each entry. Empty means all groups. */
  readonly groups: readonly string[];
  /** The recipient of each entry. 0 means all satellites in the group. */
  readonly satellites: Uint32Array;
}

const FOR_ONE: ReadonlySet<number> = new Set([EntryType.GROUP, EntryType.LEFT, EntryType.CONFIRM, EntryType.COHORT]);

/** A unit that was read, and the reader's position after it. */
export interface Reading {
  /** Frames to send. Empty if there was nothing for the satellite. */
  readonly bodies: readonly Uint8Array[];
  readonly next: number;
  readonly place: Place;
  /** Satellites that have entries of their own in this part of the log. */
  readonly named: ReadonlySet<number>;
}

/** Reads the changes and messages of one satellite's groups from the log. */
export class OrderReader {
  /** The last position sent to the satellite. */
  private told: Place | undefined;
  /** Cached for `start`, and cleared when the groups change. */
  private groupsText: string | undefined;

  /**
   * @param next number of the next chunk to read
   * @param place the satellite has everything up to this position
   * @param groups the satellite's groups at that position
   */
  constructor(
    private readonly log: OrderLog<LoggedChunk>,
    private readonly satellite: number,
    public next: number,
    private place: Place,
    private readonly groups: Set<string>,
  ) {}

  /** The log has discarded entries that the satellite needs, or lacks messages that the satellite sent in another partition. */
  get isLost(): boolean {
    return !this.log.has(this.satellite, this.next);
  }

  /** The size of the unread part of the log, which includes other satellites' groups. */
  get backlogBytes(): number {
    return this.log.bytesFrom(this.next);
  }

  get isAtEnd(): boolean {
    return this.next === this.log.end;
  }

  /** A cache key: readers with the same key read the same unit, unless the unit has entries addressed to one of them. */
  get start(): string {
    this.groupsText ??= JSON.stringify([...this.groups].sort());
    return `${this.next} ${formatRingId(this.place.ringId)} ${this.place.frame} ${this.groupsText}`;
  }

  /** Advances past a unit that another reader with the same `start` has read. */
  skip({ bodies, next, place }: Reading): void {
    this.next = next;
    this.place = place;
    if (bodies.length > 0) this.told = place;
  }

  read(): Reading {
    const { log } = this;
    const named = new Set<number>();
    const frames: EntryWriter[] = [];
    let frame = new EntryWriter(this.place, true);
    const empty = frame.length;
    while (this.next < log.end) {
      const chunk = log.at(this.next);
      const isFirst = frames.length === 0 && frame.length === empty;
      // An atomic chunk starts a new unit.
      if (chunk.isStep && !isFirst) break;
      let i = firstAfter(chunk, this.place);
      for (; i < chunk.frames.length; i++) {
        if (frame.length > FRAME_BYTES) {
          if (!chunk.isStep && isBorder(chunk, i)) break;
          frames.push(frame.continues());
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

  /** An empty unit that carries the satellite's position, or undefined if the satellite already has that position. */
  positionUnit(): Uint8Array | undefined {
    const { log } = this;
    if (this.isAtEnd && log.place !== undefined) this.moveTo(log.place);
    const { place, told } = this;
    if (isNowhere(place)) return undefined;
    if (told !== undefined && sameRing(told.ringId, place.ringId) && told.frame === place.frame) return undefined;
    this.told = place;
    return new EntryWriter(place, true).bytes;
  }

  /** Never moves backwards: another parent may have sent the satellite more than this one has yet. */
  private moveTo(place: Place): void {
    const isBehind = sameRing(place.ringId, this.place.ringId) && !isAfter(place.frame, this.place.frame);
    if (!isBehind) this.place = place;
  }

  private wants(chunk: LoggedChunk, i: number): boolean {
    const satellite = chunk.satellites[i]!;
    const group = chunk.groups[i]!;
    if (satellite === 0) return group === '' || this.groups.has(group);
    if (satellite !== this.satellite) return false;
    const [type] = entryAt(chunk, i);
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

function entryAt(chunk: LoggedChunk, i: number): Uint8Array {
  return chunk.bytes.subarray(i === 0 ? 0 : chunk.ends[i - 1], chunk.ends[i]);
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
