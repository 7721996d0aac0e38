import { Fifo } from '../../base/fifo.js';
import { isBeyond, type LogPosition } from './stamp.js';
import type { Waits } from './waits.js';

/** The entries that a local read has to wait for. Reads that need the same entries get the same object. */
export interface ReadRoom {
  /** The service is unavailable, so the entries cannot arrive. A caller without a timeout has to be refused. */
  readonly isOutOfReach: boolean;
  /** Calls `retry` once, in a turn of its own, when the entries are applied or out of reach. */
  whenRoom(retry: () => void): void;
  /** Calls `listener` after the last of the entries and before the next. The listener must not call the service. */
  whenApplied(listener: () => void): void;
}

interface Room extends ReadRoom {
  position: LogPosition;
  readonly retries: (() => void)[];
  readonly listeners: (() => void)[];
}

const NO_POSITION: LogPosition = { epoch: 0, index: 0 };

/** The entries of one log whose effects this node's clients may have seen, although the node has not applied them. */
export class MissingEntries {
  /** The last entry that a message or another log has overtaken. */
  overtaken: LogPosition | undefined;
  /** An unidentified log cannot tell whether an overtaken position was its own, so all reads wait for `decide`. */
  isUndecided = false;
  /** The copy may be older than the one that this node showed before its start, so all reads wait for `endStart`. */
  isStarting = true;
  /** The end of the log that an epoch has adopted. Those entries have no stamps, so any of them may have been overtaken. */
  private adopted: LogPosition | undefined;
  private readonly rooms = new Fifo<Room>();
  private undecided: Room | undefined;

  constructor(
    private readonly waits: Waits,
    private readonly isUnavailable: () => boolean,
  ) {}

  get room(): ReadRoom | undefined {
    if (this.isUndecided || this.isStarting) return (this.undecided ??= this.newRoom(NO_POSITION));
    const { needed: position, rooms } = this;
    if (position === undefined) return undefined;
    const last = rooms.length > 0 ? rooms.at(rooms.length - 1) : undefined;
    if (!isBeyond(position, last?.position)) return last;
    const room = this.newRoom(position);
    rooms.push(room);
    return room;
  }

  awaitDecision(): void {
    this.isUndecided = true;
  }

  decide(): void {
    this.isUndecided = false;
    this.resolveUndecided();
  }

  endStart(): void {
    this.isStarting = false;
    this.resolveUndecided();
  }

  overtake(position: LogPosition): void {
    if (isBeyond(position, this.overtaken)) this.overtaken = position;
  }

  adopt(position: LogPosition): void {
    if (isBeyond(position, this.adopted)) this.adopted = position;
  }

  /** The log has applied the entries up to `position`, so the reads that need no more proceed. */
  advanceTo(position: LogPosition): void {
    const { overtaken, adopted, rooms } = this;
    if (overtaken !== undefined && !isBeyond(overtaken, position)) this.overtaken = undefined;
    if (adopted !== undefined && !isBeyond(adopted, position)) this.adopted = undefined;
    while (rooms.length > 0 && !isBeyond(rooms.at(0)!.position, position)) this.open(rooms.shift()!);
  }

  /**
   * Call it when the service becomes unavailable. The adopted entries may then never be committed, and a stale read must work without
   * quorum. So only the overtaken ones still count.
   */
  dropAdopted(): void {
    const { overtaken, undecided } = this;
    if (undecided !== undefined) this.retry(undecided);
    if (overtaken === undefined) return this.clear();
    this.adopted = undefined;
    for (const room of this.rooms.toArray()) {
      if (isBeyond(room.position, overtaken)) room.position = overtaken;
      this.retry(room);
    }
  }

  clear(callsListeners = true): void {
    this.overtaken = this.adopted = undefined;
    for (let room; (room = this.rooms.shift()) !== undefined;) {
      if (callsListeners) this.open(room);
      else this.retry(room);
    }
  }

  close(): void {
    this.isUndecided = this.isStarting = false;
    if (this.undecided !== undefined) this.retry(this.undecided);
  }

  /** Once the missing entries are known, the reads that have waited for that wait only for them. */
  private resolveUndecided(): void {
    const { undecided: room, needed } = this;
    if (room === undefined || this.isUndecided || this.isStarting) return;
    this.undecided = undefined;
    if (needed === undefined) return this.open(room);
    room.position = needed;
    this.rooms.push(room);
  }

  private get needed(): LogPosition | undefined {
    const { overtaken, adopted } = this;
    return adopted !== undefined && isBeyond(adopted, overtaken) ? adopted : overtaken;
  }

  private newRoom(position: LogPosition): Room {
    const { isUnavailable } = this;
    const room: Room = {
      position,
      retries: [],
      listeners: [],
      get isOutOfReach() {
        return isUnavailable();
      },
      whenRoom: (retry) => void room.retries.push(retry),
      whenApplied: (listener) => void room.listeners.push(listener),
    };
    return room;
  }

  private open(room: Room): void {
    for (const listener of room.listeners) listener();
    this.retry(room);
  }

  private retry({ retries }: Room): void {
    if (retries.length === 0) return;
    this.waits.add(() => {
      for (const retry of retries.splice(0)) retry();
      return true;
    });
  }
}
