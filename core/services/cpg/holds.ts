import { MAX_BACKLOG_LEVEL } from '../../base/backlog-level.js';
import type { Clock, Timer } from '../../base/clock.js';
import { RateLimit } from '../../base/log-limits.js';
import type { Logger } from '../../base/logger.js';
import { NO_PROCESS, holdKey } from './hold-message.js';
import type { Hold } from './hold-message.js';
import type { Group } from './processes.js';
import { SendQuota } from './send-quota.js';
import type { CpgConnection } from './connection.js';

/** The bytes per second that each sender may multicast, by the group's level. */
const RATES = [Infinity, 128 * 1024, 8 * 1024, 512, 0];
const REFILL_MS = 50;
/** A hold that is not repeated ends, since its end can be lost when a satellite changes parents or a relay fails. */
const EXPIRY_MS = 15_000;
/** The status shows a hold for this long after its end, since a flood makes it come and go. */
const SHOWN_MS = 2000;

interface KnownHold extends Hold {
  readonly group: Group;
  readonly expiresAt: number;
}

/** The holds of all nodes, and the quotas that they impose on this node's senders. No replicated state depends on them. */
export class Holds {
  private readonly holds = new Map<string, KnownHold>();
  /** The highest level of each group that is held. */
  private readonly levels = new Map<Group, number>();
  private readonly limited = new Set<CpgConnection>();
  private readonly logLimit = new RateLimit(1);
  /** Created on first use, because recordings identify timers by the order of their creation. */
  private timer: Timer | undefined;
  private refilledAt = 0;

  constructor(
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  get warnings(): string[] {
    return [...this.holds.values()].map(describe);
  }

  delivered(group: Group, { nodeId, pid, level }: Hold): void {
    const now = this.clock.now();
    const expiresAt = now + (level > 0 ? EXPIRY_MS : SHOWN_MS);
    const hold = { group, nodeId, pid, level: Math.min(level, MAX_BACKLOG_LEVEL), expiresAt };
    const key = holdKey(group.key, hold);
    if (!this.holds.has(key) && level > 0 && this.logLimit.admits(key, now)) this.log.log('warning', describe(hold));
    this.holds.set(key, hold);
    if (level > (this.levels.get(group) ?? 0)) {
      this.levels.set(group, hold.level);
      for (const connection of group.connections) this.limit(connection);
    }
    // Postponed requests must not run in the middle of a delivery.
    (this.timer ??= this.clock.timer(() => this.update())).start(0);
  }

  /** A hold ends when its node has no member left in the group, as after a crash or a partition. */
  groupChanged(group: Group): void {
    for (const [key, hold] of this.holds) {
      if (hold.group === group && !group.hasNode(hold.nodeId)) this.holds.delete(key);
    }
  }

  /** Applies the group's current level to a connection, unless that would lift its quota. */
  limit(connection: CpgConnection, elapsedMs = 0): void {
    const rate = this.rateOf(connection);
    if (rate === Infinity) return;
    this.limited.add(connection);
    (connection.quota ??= new SendQuota(rate)).refill(elapsedMs, rate);
    if (connection.quota.isExhausted) connection.signalQuota();
  }

  private rateOf({ group, backlogLevel, isExiting }: CpgConnection): number {
    const level = group === undefined ? 0 : (this.levels.get(group) ?? 0);
    // The library has reported the last multicasts of a program that has exited as sent.
    if (level === 0 || isExiting) return Infinity;
    // The reader that is furthest behind may be retrying a multicast without dispatching, so it is never stopped.
    return RATES[backlogLevel >= level ? level - 1 : level]!;
  }

  private update(): void {
    const { holds, levels, limited } = this;
    const now = this.clock.now();
    const elapsedMs = limited.size === 0 ? 0 : Math.min(now - this.refilledAt, 2 * REFILL_MS);
    this.refilledAt = now;
    levels.clear();
    for (const [key, { group, level, expiresAt }] of holds) {
      if (now >= expiresAt) holds.delete(key);
      else if (level > (levels.get(group) ?? 0)) levels.set(group, level);
    }
    for (const group of levels.keys()) for (const connection of group.connections) limited.add(connection);
    for (const connection of [...limited]) {
      this.limit(connection, elapsedMs);
      const { quota } = connection;
      if (this.rateOf(connection) === Infinity) {
        limited.delete(connection);
        connection.quota = undefined;
      }
      // The requests that the library has accepted go first, and may use up the quota again.
      if (connection.quota?.isExhausted !== true) quota?.resume();
      connection.signalQuota();
    }
    if (holds.size + limited.size > 0) this.timer!.start(REFILL_MS);
  }
}

function describe({ group, nodeId, pid }: KnownHold): string {
  const reader = pid === NO_PROCESS ? `satellite ${nodeId}` : `process ${pid} on node ${nodeId}`;
  return `the senders of group ${group.text} are held back: ${reader} reads too slowly`;
}
