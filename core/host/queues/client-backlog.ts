import { STALL_TIMEOUT_MS, backlogLevel } from '../../base/backlog-level.js';
import type { EventList, SharedEvent } from '../../protocol/list.js';
import { BacklogThrottle } from './backlog-throttle.js';
import { QueueBudget } from './block-pool.js';
import { SharedLogs } from './event-log.js';
import { EventQueue, sendList } from './event-queue.js';
import type { EventBuffer } from './event-queue.js';

const QUEUE_BYTES = 64 * 1024 * 1024;
const ALL_QUEUES_BYTES = 256 * 1024 * 1024;
const IN_FLIGHT_BYTES = 32 * 1024 * 1024;
/** The fraction of its limit from which a reader slows down its group. */
const FIRST_LEVEL = 1 / 4;

export interface BacklogLimits {
  /** Limits for queued bytes, per client and in total. */
  readonly queueBytes?: number;
  readonly allQueuesBytes?: number;
  /** A group's reader may exceed its limit by this much, since messages are under way when their senders learn of its backlog. */
  readonly inFlightBytes?: number;
  /** A client that reads nothing of its backlog for this long is stalled. */
  readonly stallTimeoutMs?: number;
}

/** The memory and the limits that the backlogs of a node's clients share. */
export class BacklogPool {
  readonly budget = new QueueBudget();
  readonly logs = new SharedLogs(this.budget);
  /** The backlogs that are not empty. */
  readonly backlogs = new Set<ClientBacklog>();
  readonly queueBytes: number;
  readonly allQueuesBytes: number;
  readonly inFlightBytes: number;
  readonly stallTimeoutMs: number;

  constructor(limits: BacklogLimits = {}) {
    this.queueBytes = limits.queueBytes ?? QUEUE_BYTES;
    this.allQueuesBytes = limits.allQueuesBytes ?? ALL_QUEUES_BYTES;
    this.inFlightBytes = limits.inFlightBytes ?? IN_FLIGHT_BYTES;
    this.stallTimeoutMs = limits.stallTimeoutMs ?? STALL_TIMEOUT_MS;
  }
}

/** A client's transport. */
export interface BacklogOwner {
  /** Messages are queued: call `flush` at intervals until it returns true. */
  queued(): void;
  /** Called only from `flush`. */
  levelChanged(level: number): void;
  /** The client must be disconnected. The node may be in the middle of a delivery. */
  overflowed(why: string): void;
}

/** The queued responses and events of one client. The backlog decides when the client slows down its group, and when it is disconnected. */
export class ClientBacklog {
  readonly responses: EventQueue;
  readonly events: EventQueue;
  readonly throttle: BacklogThrottle;
  /** See `backlogLevel`. */
  level = 0;
  /** The client gets shared events, whose senders its service can slow down. */
  private isGroupReader = false;
  private isStalled = false;
  /** Undefined until the first flush of a backlog. */
  private progressAt: number | undefined;
  private readMark = 0;

  constructor(
    private readonly pool: BacklogPool,
    private readonly owner: BacklogOwner,
  ) {
    this.responses = new EventQueue(pool.budget, pool.logs);
    this.events = new EventQueue(pool.budget, pool.logs);
    this.throttle = new BacklogThrottle(pool.queueBytes);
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
    const { bytes, pool } = this;
    const { readMark } = buffer;
    if (bytes < before || readMark !== this.readMark) this.progressAt = now;
    this.readMark = readMark;
    this.isStalled = now - (this.progressAt ??= now) >= pool.stallTimeoutMs;
    this.throttle.flushed(bytes, before - bytes, now);
    if (bytes === 0) this.clear();
    this.enforceLimit();
    this.updateLevel();
    return this.bytes === 0;
  }

  clear(): void {
    this.responses.clear();
    this.events.clear();
    this.progressAt = undefined;
    this.isStalled = false;
    this.pool.backlogs.delete(this);
  }

  /** A stalled reader must not stop its group for good. */
  private get slowsSenders(): boolean {
    return this.isGroupReader && !this.isStalled;
  }

  private get maxBytes(): number {
    return this.pool.queueBytes + (this.slowsSenders ? this.pool.inFlightBytes : 0);
  }

  private updateLevel(): void {
    const { pool, maxBytes } = this;
    // When many groups are behind, each has only its share of the total limit.
    const weight = Math.max(1, (pool.logs.count * maxBytes) / pool.allQueuesBytes);
    const level = this.slowsSenders
      ? backlogLevel(this.bytes * weight, this.level, pool.queueBytes * FIRST_LEVEL, maxBytes)
      : 0;
    if (level === this.level) return;
    this.level = level;
    this.owner.levelChanged(level);
  }

  private queued(shared: SharedEvent | undefined): void {
    const { budget, backlogs, allQueuesBytes } = this.pool;
    this.isGroupReader ||= shared !== undefined;
    this.throttle.queued(this.bytes);
    backlogs.add(this);
    this.owner.queued();
    this.enforceLimit();
    while (budget.bytes > allQueuesBytes) {
      this.nextToDrop().overflow(`, and ${budget.bytes} bytes are queued for all clients (system.ipc_queue_total)`);
    }
  }

  /** The longest backlog, of a stalled client if that is not much shorter. */
  private nextToDrop(): ClientBacklog {
    const rank = ({ bytes, isStalled }: ClientBacklog): number => (isStalled ? bytes / FIRST_LEVEL : bytes);
    return [...this.pool.backlogs].reduce((a, b) => (rank(b) > rank(a) ? b : a));
  }

  private enforceLimit(): void {
    if (this.bytes > this.maxBytes) this.overflow(' (system.ipc_queue_limit)');
  }

  private overflow(limit: string): void {
    const cause = this.slowsSenders
      ? 'its group has senders that could not be slowed down, such as those on Corosync or an earlier release'
      : `it does not read its messages${this.isStalled ? '' : ' fast enough'}`;
    const why = `${cause}: ${this.bytes} bytes are queued${limit}`;
    this.clear();
    this.owner.overflowed(why);
  }
}
