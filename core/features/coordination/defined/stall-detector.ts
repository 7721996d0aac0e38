import type { Clock, Timer } from '../../../base/clock.js';

/** The silence after which an executor has stalled, without the network's share. It doubles, in case the disks are slow. */
const STALL_MS = 1000;
const MAX_STALL_MS = 16_000;
/** A submission and the commit of its piece take up to four rotations, and a probe at least one. */
const PROBES_PER_CALL = 4;

export interface StallHost {
  /** A migration's large pieces can keep the disks busy for long. */
  isMigrating(): boolean;
  /** Calls `done` when a message has reached all members, or the service is unavailable. */
  probe(done: () => void): void;
  stalled(): void;
}

/**
 * Tells a silent executor from a slow network. After half of the timeout it probes the ring, and the second half begins when the probe
 * returns. So neither distance nor a ring that waits for another member counts against the executor.
 */
export class StallDetector {
  private phase: 'off' | 'before probe' | 'probing' | 'after probe' = 'off';
  private probes = 0;
  private stallMs = STALL_MS;
  private readonly timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly host: StallHost,
  ) {
    this.timer = clock.timer(() => (this.phase === 'before probe' ? this.probe() : this.expired()));
  }

  /** It has no effect while the detector runs. */
  start(): void {
    if (this.phase !== 'off') return;
    this.phase = 'before probe';
    this.timer.start(this.halfMs);
  }

  stop(): void {
    this.phase = 'off';
    this.timer.stop();
  }

  resetBackoff(): void {
    this.stallMs = STALL_MS;
  }

  private get halfMs(): number {
    return (this.host.isMigrating() ? MAX_STALL_MS : this.stallMs) / 2;
  }

  private probe(): void {
    const began = this.clock.now();
    const number = ++this.probes;
    this.phase = 'probing';
    this.host.probe(() => {
      if (this.phase !== 'probing' || number !== this.probes) return;
      this.phase = 'after probe';
      this.timer.start(Math.min(MAX_STALL_MS, this.halfMs + PROBES_PER_CALL * (this.clock.now() - began)));
    });
  }

  private expired(): void {
    this.phase = 'off';
    this.stallMs = Math.min(2 * this.stallMs, MAX_STALL_MS);
    this.host.stalled();
  }
}
