import type { Clock, Timer } from '../../base/clock.js';
import { NO_PROCESS, holdKey } from './hold-message.js';
import type { Hold } from './hold-message.js';
import type { Membership } from './membership.js';
import type { Group } from './processes.js';
import type { CpgConnection } from './connection.js';

/** Holds are repeated at this interval, because they expire. */
const REFRESH_MS = 1000;

export interface HoldSender {
  /** Earlier messages still wait for the ring, so a repetition would only pile up behind them. */
  isBusy(): boolean;
  send(group: Group, hold: Hold): void;
}

type OwnHolds = Map<string, Hold & { readonly group: Group }>;

/** Announces the holds of this node: one for each group that has a slow reader here, and those for slow links to its satellites. */
export class SlowReaders {
  private readonly connections = new Set<CpgConnection>();
  /** Levels by satellite. */
  private readonly links = new Map<number, number>();
  private announced: OwnHolds = new Map();
  /** Created on first use, because recordings identify timers by the order of their creation. */
  private timer: Timer | undefined;

  constructor(
    private readonly membership: Membership,
    private readonly clock: Clock,
    private readonly sender: HoldSender,
  ) {}

  readerIs(connection: CpgConnection, level: number): void {
    if (level === connection.backlogLevel) return;
    connection.backlogLevel = level;
    if (level > 0) this.connections.add(connection);
    else this.connections.delete(connection);
    this.announce(false);
  }

  linkIs(satellite: number, level: number): void {
    if (level > 0) this.links.set(satellite, level);
    else if (!this.links.delete(satellite)) return;
    this.announce(false);
  }

  forgetLinks(): void {
    for (const satellite of this.links.keys()) this.linkIs(satellite, 0);
  }

  /** A new member's node may not know the holds, and a reader that has left holds nothing. */
  groupChanged(group: Group): void {
    for (const hold of this.announced.values()) if (hold.group === group) this.timer!.start(0);
  }

  private announce(isRefresh: boolean): void {
    const { announced, sender } = this;
    // A satellite removes the connections of expelled programs before they close.
    for (const connection of this.connections) if (!connection.listed) this.connections.delete(connection);
    const current = (this.announced = this.currentHolds());
    for (const [key, hold] of announced) if (!current.has(key)) sender.send(hold.group, { ...hold, level: 0 });
    for (const [key, hold] of current) {
      if (isRefresh || announced.get(key)?.level !== hold.level) sender.send(hold.group, hold);
    }
    this.timer ??= this.clock.timer(() => this.announce(!sender.isBusy()));
    if (this.connections.size + this.links.size > 0 && !this.timer.running) this.timer.start(REFRESH_MS);
  }

  private currentHolds(): OwnHolds {
    const holds: OwnHolds = new Map();
    const add = (group: Group, hold: Hold): void => {
      const key = holdKey(group.key, hold);
      if (hold.level > (holds.get(key)?.level ?? 0)) holds.set(key, { ...hold, group });
    };
    const { nodeId, table } = this.membership;
    for (const { group, pid, backlogLevel } of this.connections) {
      if (group?.find(nodeId, pid) !== undefined) add(group, { nodeId, pid, level: backlogLevel });
    }
    for (const { group, nodeId: satellite } of this.links.size > 0 ? table.all : []) {
      const level = this.links.get(satellite);
      if (level !== undefined) add(group, { nodeId: satellite, pid: NO_PROCESS, level });
    }
    return holds;
  }
}
