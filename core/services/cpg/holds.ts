import type { Clock, Timer } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import { RateLimit } from '../../base/log-limits.js';
import type { Logger } from '../../base/logger.js';
import { withName, type NodeNames } from '../../base/node-list.js';
import { CPG } from './conditions.js';
import { NO_PROCESS, holdKey, type Hold } from './hold-message.js';
import type { Group } from './processes.js';
import { QUOTA_PERIOD_MS, SendQuota } from './send-quota.js';
import type { CpgConnection } from './connection.js';

/** A hold that is not repeated ends, since its end can be lost when a satellite changes parents or a relay fails. */
const EXPIRY_MS = 15_000;
/** The status names a reader that holds nothing for this long after its last announcement. */
const SHOWN_MS = 2000;

interface KnownHold extends Hold {
  readonly group: Group;
  readonly expiresAt: number;
}

/** The holds of all nodes, and the quotas that they impose on this node's senders. No replicated state depends on them. */
export class Holds {
  private readonly holds = new Map<string, KnownHold>();
  private readonly heldGroups = new Set<Group>();
  private readonly limited = new Set<CpgConnection>();
  private readonly logLimit = new RateLimit(1);
  /** Created on first use, because recordings identify timers by the order of their creation. */
  private timer: Timer | undefined;
  private periodEndsAt = 0;

  constructor(
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  get conditions(): Condition[] {
    return [...this.holds.values()].map((hold) => conditionOf(hold, this.log));
  }

  delivered(group: Group, { nodeId, pid, level }: Hold): void {
    const now = this.clock.now();
    const hold = { group, nodeId, pid, level, expiresAt: now + (level > 0 ? EXPIRY_MS : SHOWN_MS) };
    const key = holdKey(group.key, hold);
    const known = this.holds.get(key);
    const isNew = known === undefined || (known.level === 0 && level > 0);
    if (isNew && this.logLimit.admits(`${level > 0} ${key}`, now))
      this.log.log('warning', conditionOf(hold, this.log).text);
    this.holds.set(key, hold);
    if (level > 0) {
      this.heldGroups.add(group);
      for (const connection of group.connections) this.limit(connection);
    }
    // Postponed requests must not run in the middle of a delivery.
    (this.timer ??= this.clock.timer(() => this.update())).start(0);
  }

  /** A hold ends when its node has no member left in the group, as after a crash or a partition. */
  groupChanged(group: Group): void {
    for (const [key, hold] of this.holds) {
      if (hold.group === group && !group.hasNode(hold.nodeId)) {
        this.holds.delete(key);
        this.timer!.start(0);
      }
    }
  }

  /** Gives a connection a quota if its group is held. */
  limit(connection: CpgConnection): void {
    if (!this.isHeld(connection)) return;
    this.limited.add(connection);
    connection.quota ??= new SendQuota();
  }

  /** The last multicasts of a program that has exited go at once, because the news of its exit waits behind them. */
  exiting(connection: CpgConnection): void {
    if (this.limited.has(connection)) this.timer!.start(0);
  }

  private isHeld({ group, isExiting, isGone }: CpgConnection): boolean {
    return group !== undefined && this.heldGroups.has(group) && !isExiting && !isGone;
  }

  private update(): void {
    const { holds, heldGroups, limited } = this;
    const now = this.clock.now();
    const isNewPeriod = now >= this.periodEndsAt;
    if (isNewPeriod) this.periodEndsAt = now + QUOTA_PERIOD_MS;
    heldGroups.clear();
    for (const [key, { group, level, expiresAt }] of holds) {
      if (now >= expiresAt) holds.delete(key);
      else if (level > 0) heldGroups.add(group);
    }
    if (holds.size > 0) this.timer!.start(Math.ceil(this.periodEndsAt - now));
    for (const connection of [...limited]) {
      const quota = connection.quota!;
      const isReleased = !this.isHeld(connection);
      if (isReleased) {
        limited.delete(connection);
        connection.quota = undefined;
      }
      if (isReleased || isNewPeriod) quota.renew();
    }
  }
}

function conditionOf({ group, nodeId, pid, level }: KnownHold, names: NodeNames): Condition {
  const reader = pid === NO_PROCESS ? `satellite ${nodeId}` : `process ${pid} on node ${withName(nodeId, names)}`;
  return CPG.raise(level > 0 ? 'cpg-senders-held' : 'cpg-reader-behind', { group: group.text, reader });
}
