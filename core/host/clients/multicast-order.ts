/*
 * A library reports a multicast as sent while it still waits in its connection, and the program's next call may use another one.
 * Invariant: a request that sends something reaches its service after all multicasts that its process had made when it was read.
 */
import { viewOf } from '../../base/bytes.js';
import { Fifo } from '../../base/fifo.js';
import { BATCH } from '../../client/protocol/batches.js';
import { REQUEST_HEADER_BYTES } from '../../client/protocol/client-message.js';
import { aligned } from '../../client/protocol/list.js';
import { Requests } from '../../client/protocol/sessions.js';
import type { ClientPort } from '../contract/client-transport.js';

/** Beyond this, a connection is not read. The windows of a session keep its client below it, so that its queries go on. */
const MAX_WAITING_BYTES = 8 * 1024 * 1024;
/** The memory of a waiting request, apart from its bytes. */
const ENTRY_BYTES = 256;
/** The requests of a session that renew its locks, and keep the answers coming. */
const PASSING: ReadonlySet<number> = new Set([Requests.query.id, Requests.received.id]);

/** A connection whose library reports multicasts as sent before the node has handled them. */
export interface Multicaster {
  /** The number of its requests so far, or undefined if all are handled. */
  mark(): number | undefined;
  /** Whether that many are handled, or never will be. */
  hasPassed(mark: number): boolean;
}

type Marks = readonly (readonly [Multicaster, number])[];

const NO_MARKS: Marks = [];

interface Waiter {
  readonly pid: number;
  readonly isReleased: boolean;
  due(): void;
}

function havePassed(marks: Marks): boolean {
  return marks.every(([multicaster, mark]) => multicaster.hasPassed(mark));
}

/** The multicasters of one transport, and the requests that wait for them, by process. */
export class MulticastOrder {
  private readonly multicasters = new Map<number, Set<Multicaster>>();
  private readonly waiting = new Set<Waiter>();

  add(pid: number, multicaster: Multicaster): void {
    // The kernel reports 0 for all processes outside the daemon's namespace.
    if (pid > 0) this.multicasters.set(pid, (this.multicasters.get(pid) ?? new Set<Multicaster>()).add(multicaster));
  }

  delete(pid: number, multicaster: Multicaster): void {
    const ofProcess = this.multicasters.get(pid);
    if (ofProcess?.delete(multicaster) === true && ofProcess.size === 0) this.multicasters.delete(pid);
    this.advanced(pid);
  }

  /** Call when requests of a multicaster have been handled. */
  advanced(pid: number): void {
    if (this.waiting.size === 0) return;
    for (const waiter of this.waiting) {
      if (waiter.pid !== pid || !waiter.isReleased) continue;
      this.waiting.delete(waiter);
      waiter.due();
    }
  }

  /** Resolves when the multicasts that the process has made so far are handled. */
  async handled(pid: number): Promise<void> {
    const marks = this.hasMulticasters(pid) ? this.marksOf(pid) : NO_MARKS;
    if (havePassed(marks)) return;
    await new Promise<void>((due) =>
      this.wait({
        pid,
        due,
        get isReleased() {
          return havePassed(marks);
        },
      }),
    );
  }

  hasMulticasters(pid: number): boolean {
    return this.multicasters.has(pid);
  }

  marksOf(pid: number): Marks {
    let marks = NO_MARKS;
    for (const multicaster of this.multicasters.get(pid)!) {
      const mark = multicaster.mark();
      if (mark !== undefined) marks = [...marks, [multicaster, mark]];
    }
    return marks;
  }

  wait(waiter: Waiter): void {
    this.waiting.add(waiter);
  }

  forget(waiter: Waiter): void {
    this.waiting.delete(waiter);
  }
}

interface Waiting {
  readonly bytes: Uint8Array;
  readonly marks: Marks;
  /** It continues a fragment, so no query may come before it. */
  readonly continues: boolean;
}

/**
 * Submits the requests of one connection. Those that wait for multicasts are set aside rather than held, so that a session's queries
 * can pass them: otherwise a slow group or a ring that waits for a node would cost the program its locks.
 */
export class OrderedRequests {
  readonly pid: number;
  private readonly inTurn = new Fifo<Waiting>();
  private readonly ahead = new Fifo<Waiting>();
  /** The node has held its first request, and must get that again before any other. */
  private heldQueue: Fifo<Waiting> | undefined;
  private awaitsResume = false;
  /** The node has held a request that is still in the transport. */
  private isHeldInPlace = false;
  private bytes = 0;
  /** The last request was a fragment of the next. */
  private isInFragments = false;

  /** @param due schedules a call of `submit`, followed by that of `request` for a request that was not taken */
  constructor(
    private readonly order: MulticastOrder,
    private readonly port: ClientPort,
    readonly due: () => void,
  ) {
    this.pid = port.pid;
  }

  get isEmpty(): boolean {
    return this.bytes === 0;
  }

  get isReleased(): boolean {
    return this.inTurn.length > 0 && havePassed(this.inTurn.at(0)!.marks);
  }

  /** As `ClientPort.request`. */
  request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared = false): boolean {
    if (this.bytes > MAX_WAITING_BYTES) return false;
    const id = length < REQUEST_HEADER_BYTES ? -1 : data.getUint32(offset, true);
    const marks = this.isHeldInPlace ? NO_MARKS : this.marksFor(id, data, offset, length);
    const continues = this.isInFragments;
    this.isInFragments = id === Requests.fragment.id && this.port.hasSessions === true;
    if (marks === NO_MARKS && this.isEmpty) {
      this.isHeldInPlace = !this.port.request(bytes, data, offset, length, shared);
      return !this.isHeldInPlace;
    }
    const passes = this.port.hasSessions === true && !continues && PASSING.has(id);
    const copy = new Uint8Array(bytes.subarray(offset, offset + length));
    (passes ? this.ahead : this.inTurn).push({ bytes: copy, marks, continues });
    this.bytes += length + ENTRY_BYTES;
    this.submit();
    return true;
  }

  /** Call from `ClientChannel.resume`, before `submit`. */
  resume(): void {
    this.awaitsResume = false;
  }

  /** Submits the requests that need not wait any more. */
  submit(): void {
    if (this.isEmpty) return;
    while (!this.isEmpty && !this.awaitsResume) {
      const queue = this.heldQueue ?? this.nextQueue();
      if (queue === undefined) return this.order.wait(this);
      const { bytes } = queue.at(0)!;
      this.awaitsResume = !this.port.request(bytes, viewOf(bytes), 0, bytes.length);
      this.heldQueue = this.awaitsResume ? queue : undefined;
      // The request may have closed the connection.
      if (!this.awaitsResume && queue.shift() !== undefined) this.bytes -= bytes.length + ENTRY_BYTES;
    }
    if (this.isEmpty) this.order.forget(this);
  }

  close(): void {
    this.inTurn.clear();
    this.ahead.clear();
    this.bytes = 0;
    this.order.forget(this);
  }

  private nextQueue(): Fifo<Waiting> | undefined {
    if (this.ahead.length > 0 && this.inTurn.at(0)?.continues !== true) return this.ahead;
    return this.isReleased ? this.inTurn : undefined;
  }

  private marksFor(id: number, data: DataView, offset: number, length: number): Marks {
    const { port, order, pid } = this;
    // Nothing shows which of two connections has got its multicast first. Corosync does not order them either.
    if (port.hasBulk === true || this.isInFragments || !order.hasMulticasters(pid)) return NO_MARKS;
    const sends = id === BATCH ? this.batchSends(data, offset, length) : port.sends?.(id) === true;
    return sends ? order.marksOf(pid) : NO_MARKS;
  }

  private batchSends(data: DataView, offset: number, length: number): boolean {
    for (let at = REQUEST_HEADER_BYTES; at + REQUEST_HEADER_BYTES <= length;) {
      if (this.port.sends?.(data.getUint32(offset + at, true)) === true) return true;
      const size = data.getInt32(offset + at + 8, true);
      if (size < REQUEST_HEADER_BYTES || size > length - at) break;
      at = aligned(at + size);
    }
    return false;
  }
}
