import {
  READER_TIMEOUTS,
  ReaderMonitor,
  ReaderState,
  isNearLimit,
  type ReaderTimeouts,
} from '../../base/reader-state.js';
import type { EventList, SharedEvent } from '../../client/protocol/list.js';
import { BacklogThrottle } from './backlog-throttle.js';
import { BlockPool, QueueBudget } from './block-pool.js';
import { SharedLogs } from './event-log.js';
import { EventQueue, sendList, type EventBuffer } from './event-queue.js';

const ALL_QUEUES_BYTES = 256 * 1024 * 1024;
const IN_FLIGHT_BYTES = 32 * 1024 * 1024;
/** When the total limit is reached, the backlog of a reader that is given up counts this many times. */
const GIVEN_UP_WEIGHT = 4;

export interface BacklogLimits extends Partial<ReaderTimeouts> {
  /** Limits for queued bytes, per client and in total. */
  readonly queueBytes?: number;
  readonly allQueuesBytes?: number;
  /** A group's reader may exceed its limit by this much, since messages are under way when their senders learn of its backlog. */
  readonly inFlightBytes?: number;
  /** False for a server outside the daemon, whose limits no directive sets. */
  readonly namesDirectives?: boolean;
  /** See `BlockPool`. */
  readonly freeBlock?: (block: Uint8Array) => void;
}

/** The memory and the limits that the backlogs of a node's clients share. */
export class BacklogPool {
  readonly budget: QueueBudget;
  readonly logs: SharedLogs;
  /** The backlogs that are not empty. */
  readonly backlogs = new Set<ClientBacklog>();
  /** The backlogs whose readers are given up: see `ReaderMonitor`. */
  readonly givenUp = new Set<ClientBacklog>();
  readonly queueBytes: number;
  readonly allQueuesBytes: number;
  readonly inFlightBytes: number;
  readonly timeouts: ReaderTimeouts;
  readonly namesDirectives: boolean;

  constructor(limits: BacklogLimits = {}) {
    this.budget = new QueueBudget(new BlockPool(limits.freeBlock));
    this.logs = new SharedLogs(this.budget);
    this.allQueuesBytes = limits.allQueuesBytes ?? ALL_QUEUES_BYTES;
    this.queueBytes = limits.queueBytes ?? Infinity;
    this.namesDirectives = limits.namesDirectives ?? true;
    this.inFlightBytes = limits.inFlightBytes ?? IN_FLIGHT_BYTES;
    this.timeouts = { ...READER_TIMEOUTS, ...limits };
  }

  get freeBytes(): number {
    return this.allQueuesBytes - this.budget.bytes;
  }
}

/** A client's transport. */
export interface BacklogOwner {
  /** Messages are queued: call `flush` at intervals until it returns true. */
  queued(): void;
  /** Called only from `flush`, with a ReaderState. */
  stateChanged(state: number): void;
  /** The client must be disconnected. The node may be in the middle of a delivery. */
  overflowed(why: string): void;
}

/** The queued responses and events of one client. The backlog decides when the client slows down its group, and when it is disconnected. */
export class ClientBacklog {
  readonly responses: EventQueue;
  readonly events: EventQueue;
  readonly throttle: BacklogThrottle;
  state: number = ReaderState.KEEPS_UP;
  private readonly monitor: ReaderMonitor;
  /** The client gets shared events, whose senders its service can slow down. */
  private isGroupReader = false;
  private readMark = 0;

  constructor(
    private readonly pool: BacklogPool,
    private readonly owner: BacklogOwner,
  ) {
    this.responses = new EventQueue(pool.budget, pool.logs);
    this.events = new EventQueue(pool.budget, pool.logs);
    this.throttle = new BacklogThrottle(Math.min(pool.queueBytes, pool.allQueuesBytes));
    this.monitor = new ReaderMonitor(pool.timeouts);
  }

  get bytes(): number {
    return this.responses.bytes + this.events.bytes;
  }

  /** Sends an event, or queues it. */
  event(buffer: EventBuffer | undefined, parts: readonly Uint8Array[], joined: boolean, shared?: SharedEvent): void {
    if (buffer !== undefined && this.events.length === 0 && buffer.event(parts, joined)) return;
    this.events.push(parts, shared);
    this.queued(shared);
  }

  eventList(buffer: EventBuffer | undefined, list: EventList): void {
    const { count, shared } = list;
    if (count === 0 || (buffer !== undefined && this.events.length === 0 && sendList(buffer, list))) return;
    this.events.pushList(list, list.count === count ? shared : undefined);
    this.queued(shared);
  }

  queueResponse(parts: readonly Uint8Array[]): void {
    this.responses.push(parts);
    this.queued(undefined);
  }

  /** Sends as many events as fit. Returns true if nothing remains. Call it only while the node handles nothing else. */
  flush(buffer: EventBuffer, now: number): boolean {
    const before = this.bytes;
    this.events.flush(buffer);
    const { bytes, pool, monitor } = this;
    const { readMark } = buffer;
    if (!monitor.isGivenUp && pool.givenUp.size > 0) this.makeRoom();
    monitor.update(bytes, this.roomBytes, bytes < before || readMark !== this.readMark, now);
    this.readMark = readMark;
    if (monitor.isGivenUp) pool.givenUp.add(this);
    else pool.givenUp.delete(this);
    this.throttle.flushed(bytes, before - bytes, monitor.isNearLimit, now);
    if (bytes === 0) this.clear();
    this.enforceLimit();
    this.reportState();
    return this.bytes === 0;
  }

  clear(): void {
    this.responses.clear();
    this.events.clear();
    this.pool.backlogs.delete(this);
    this.pool.givenUp.delete(this);
  }

  private get slowsSenders(): boolean {
    return this.isGroupReader && !this.monitor.isGivenUp;
  }

  private get roomBytes(): number {
    return Math.min(this.pool.queueBytes - this.bytes, this.pool.freeBytes);
  }

  private reportState(): void {
    const state = this.isGroupReader && this.bytes > 0 ? this.monitor.state : ReaderState.KEEPS_UP;
    if (state === this.state) return;
    this.state = state;
    this.owner.stateChanged(state);
  }

  private queued(shared: SharedEvent | undefined): void {
    const { pool, bytes } = this;
    this.isGroupReader ||= shared !== undefined;
    this.throttle.queued(bytes, isNearLimit(bytes, this.roomBytes));
    pool.backlogs.add(this);
    this.owner.queued();
    this.enforceLimit();
    while (pool.freeBytes < 0) this.nextToDrop().exceedTotal();
  }

  /** Nobody is slowed down in order to keep the longer backlog of a reader that is given up. */
  private makeRoom(): void {
    const { pool, bytes } = this;
    for (const other of pool.givenUp) {
      if (!isNearLimit(bytes, pool.freeBytes)) return;
      if (other.bytes > bytes) other.exceedTotal();
    }
  }

  private nextToDrop(): ClientBacklog {
    const rank = ({ bytes, monitor }: ClientBacklog): number => (monitor.isGivenUp ? bytes * GIVEN_UP_WEIGHT : bytes);
    return [...this.pool.backlogs].reduce((a, b) => (rank(b) > rank(a) ? b : a));
  }

  private enforceLimit(): void {
    const { queueBytes, inFlightBytes } = this.pool;
    if (this.bytes > queueBytes + (this.slowsSenders ? inFlightBytes : 0)) this.overflow('ipc_queue_limit');
  }

  private exceedTotal(): void {
    const { budget, allQueuesBytes } = this.pool;
    this.overflow('ipc_queue_total', `, and ${budget.bytes} of ${allQueuesBytes} for all clients`);
  }

  private overflow(directive: string, total = ''): void {
    const limit = this.pool.namesDirectives ? ` (system.${directive})` : '';
    const cause = `it does not read its messages${this.monitor.isStalled ? '' : ' fast enough'}`;
    const why = `${cause}: ${this.bytes} bytes are queued${total}${limit}`;
    this.clear();
    this.owner.overflowed(why);
  }
}
