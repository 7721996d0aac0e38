import type { Clock, Timer } from '../../../base/clock.js';
import { ReaderMonitor, ReaderState } from '../../../base/reader-state.js';
import type { SatelliteLink } from './satellite-link.js';

/** The fraction of the retained order that counts as a satellite's limit. The rest is for messages that are under way when a hold begins. */
const LIMIT = 1 / 2;
const CHECK_MS = 1000;

/** Bytes per millisecond. A line of 100 Mbit/s carries less. */
const LOCAL_RATE = 12_500;
/** The rate of one slowed sender. A hold cannot save a slower link. */
const HELD_RATE = 2100;

/** A link's `groupBytes` at some time. */
interface Sample {
  readonly at: number;
  readonly bytes: number;
}

interface Backlog {
  readonly monitor: ReaderMonitor;
  position: number;
  /** The ReaderState that was reported. */
  state: number;
  /** The link has been full since the first, so the bytes since then give its capacity. */
  samples: readonly [Sample, Sample];
}

/**
 * Finds the satellites whose links fall behind their groups. On a local network the senders slow down before the parent discards
 * messages. A satellite on a slow line is only named, because it must not set the pace of the ring.
 */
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
    const now = this.clock.now();
    const sample = { at: now, bytes: link.groupBytes };
    let backlog = this.behind.get(link);
    if (backlog === undefined) {
      backlog = { monitor: new ReaderMonitor(), position, state: ReaderState.KEEPS_UP, samples: [sample, sample] };
      this.behind.set(link, backlog);
    }
    const { monitor, samples, state: before } = backlog;
    monitor.update(backlogBytes, this.tailBytes * LIMIT - backlogBytes, position !== backlog.position, now);
    backlog.position = position;
    if (now - samples[1].at >= CHECK_MS) backlog.samples = [samples[1], sample];
    const isExempt = monitor.state === ReaderState.HOLDS && this.isSlowLine(backlog.samples[0], sample);
    backlog.state = isExempt ? ReaderState.LAGS : monitor.state;
    if (backlog.state !== before) this.stateChanged(link.id.nodeId, backlog.state);
    if (!this.timer.running) this.timer.start(CHECK_MS);
  }

  /** Links that are full together may share the parent's own line or CPU. */
  private isSlowLine(from: Sample, to: Sample): boolean {
    return to.bytes - from.bytes <= (to.at - from.at) * Math.max(HELD_RATE, LOCAL_RATE / this.behind.size);
  }

  forget(link: SatelliteLink): void {
    const state = this.behind.get(link)?.state ?? ReaderState.KEEPS_UP;
    this.behind.delete(link);
    if (state !== ReaderState.KEEPS_UP) this.stateChanged(link.id.nodeId, ReaderState.KEEPS_UP);
  }

  stop(): void {
    this.timer.stop();
  }
}
