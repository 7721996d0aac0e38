import type { Clock, Timer } from '../../../base/clock.js';
import { ReaderMonitor, ReaderState } from '../../../base/reader-state.js';
import type { SatelliteLink } from './satellite-link.js';

/** The fraction of the retained order that counts as a satellite's limit. The rest is for messages that are under way when a hold begins. */
const LIMIT = 1 / 2;
const CHECK_MS = 1000;

interface Backlog {
  readonly monitor: ReaderMonitor;
  position: number;
}

/** Finds the satellites whose links fall behind their groups, so that the senders slow down before the parent discards messages. */
export class LinkBacklogs {
  private readonly behind = new Map<SatelliteLink, Backlog>();
  private readonly timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly tailBytes: number,
    private readonly stateChanged: (satellite: number, state: number) => void,
  ) {
    this.timer = clock.timer(() => [...this.behind.keys()].forEach((link) => this.check(link)));
  }

  /** Call it after sending to the satellite. */
  check(link: SatelliteLink): void {
    const { order } = link;
    if (order === undefined) return;
    const { next: position, backlogBytes } = order;
    if (backlogBytes === 0) return this.forget(link);
    let backlog = this.behind.get(link);
    if (backlog === undefined) this.behind.set(link, (backlog = { monitor: new ReaderMonitor(), position }));
    const { monitor } = backlog;
    const before = monitor.state;
    monitor.update(
      backlogBytes,
      this.tailBytes * LIMIT - backlogBytes,
      position !== backlog.position,
      this.clock.now(),
    );
    backlog.position = position;
    if (monitor.state !== before) this.stateChanged(link.id.nodeId, monitor.state);
    if (!this.timer.running) this.timer.start(CHECK_MS);
  }

  forget(link: SatelliteLink): void {
    const state = this.behind.get(link)?.monitor.state ?? ReaderState.KEEPS_UP;
    this.behind.delete(link);
    if (state !== ReaderState.KEEPS_UP) this.stateChanged(link.id.nodeId, ReaderState.KEEPS_UP);
  }

  stop(): void {
    this.timer.stop();
  }
}
