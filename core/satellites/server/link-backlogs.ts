import { STALL_TIMEOUT_MS, backlogLevel } from '../../base/backlog-level.js';
import type { Clock, Timer } from '../../base/clock.js';
import type { SatelliteLink } from './satellite-link.js';

/** The fraction of the retained order from which a satellite slows down its groups. */
const FIRST_LEVEL = 1 / 4;
const CHECK_MS = 1000;

interface Backlog {
  level: number;
  position: number;
  progressAt: number;
}

/** Finds the satellites whose links fall behind their groups, so that the senders slow down before the parent discards messages. */
export class LinkBacklogs {
  private readonly behind = new Map<SatelliteLink, Backlog>();
  private readonly timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly tailBytes: number,
    private readonly levelChanged: (satellite: number, level: number) => void,
  ) {
    this.timer = clock.timer(() => [...this.behind.keys()].forEach((link) => this.check(link)));
  }

  /** Call it after sending to the satellite. */
  check(link: SatelliteLink): void {
    const { order } = link;
    if (order === undefined) return;
    const { next: position, backlogBytes } = order;
    let backlog = this.behind.get(link);
    const level = backlogLevel(backlogBytes, backlog?.level ?? 0, this.tailBytes * FIRST_LEVEL, this.tailBytes);
    if (level === 0) return this.forget(link);
    const now = this.clock.now();
    if (backlog === undefined) this.behind.set(link, (backlog = { level: 0, position, progressAt: now }));
    if (position !== backlog.position) backlog.progressAt = now;
    backlog.position = position;
    const held = now - backlog.progressAt < STALL_TIMEOUT_MS ? level : 0;
    if (held !== backlog.level) this.levelChanged(link.id.nodeId, (backlog.level = held));
    if (!this.timer.running) this.timer.start(CHECK_MS);
  }

  forget(link: SatelliteLink): void {
    if (this.behind.delete(link)) this.levelChanged(link.id.nodeId, 0);
  }

  stop(): void {
    this.timer.stop();
  }
}
