import type { Clock, Timer } from '../../base/clock.js';
import { ReaderState } from '../../base/reader-state.js';
import { NO_PROCESS, holdKey, type Hold } from './hold-message.js';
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
  /** The ReaderState of each connection and each satellite that does not keep up. */
  private readonly connections = new Map<CpgConnection, number>();
  private readonly links = new Map<number, number>();
  private announced: OwnHolds = new Map();
  /** Created on first use, because recordings identify timers by the order of their creation. */
  private timer: Timer | undefined;

  constructor(
    private readonly membership: Membership,
    private readonly clock: Clock,
    private readonly sender: HoldSender,
  ) {}

  readerIs(connection: CpgConnection, state: number): void {
    if (state !== ReaderState.KEEPS_UP) this.connections.set(connection, state);
    else if (!this.connections.delete(connection)) return;
    this.announce(false);
  }

  linkIs(satellite: number, state: number): void {
    if (state !== ReaderState.KEEPS_UP) this.links.set(satellite, state);
    else if (!this.links.delete(satellite)) return;
    this.announce(false);
  }

  forgetLinks(): void {
    for (const satellite of this.links.keys()) this.linkIs(satellite, ReaderState.KEEPS_UP);
  }

  /** A new member's node may not know the holds, and a reader that has left holds nothing. */
  groupChanged(group: Group): void {
    for (const hold of this.announced.values()) if (hold.group === group) this.timer!.start(0);
  }

  private announce(isRefresh: boolean): void {
    const { announced, sender } = this;
    // A satellite removes the connections of expelled programs before they close.
    for (const connection of this.connections.keys()) if (!connection.listed) this.connections.delete(connection);
    const current = (this.announced = this.currentHolds());
    for (const [key, hold] of announced)
      if (hold.level > 0 && !current.has(key)) sender.send(hold.group, { ...hold, level: 0 });
    for (const [key, hold] of current) {
      if (isRefresh || announced.get(key)?.level !== hold.level) sender.send(hold.group, hold);
    }
    this.timer ??= this.clock.timer(() => this.announce(!sender.isBusy()));
    if (this.connections.size + this.links.size > 0 && !this.timer.running) this.timer.start(REFRESH_MS);
  }

  private currentHolds(): OwnHolds {
    const holds: OwnHolds = new Map();
    const add = (group: Group, nodeId: number, pid: number, state: number): void => {
      const hold = { group, nodeId, pid, level: state === ReaderState.LAGS ? 0 : 1 };
      const key = holdKey(group.key, hold);
      if (hold.level > (holds.get(key)?.level ?? -1)) holds.set(key, hold);
    };
    const { nodeId, table } = this.membership;
    for (const [{ group, pid }, state] of this.connections) {
      if (group?.find(nodeId, pid) !== undefined) add(group, nodeId, pid, state);
    }
    for (const { group, nodeId: satellite } of this.links.size > 0 ? table.all : []) {
      const state = this.links.get(satellite);
      if (state !== undefined) add(group, satellite, NO_PROCESS, state);
    }
    return holds;
  }
}
