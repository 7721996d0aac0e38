import type { Clock } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import {
  INITIAL_WINDOWS_BYTES,
  MAX_SEND_WINDOW_BYTES,
  SEND_BYTES_PER_MS,
  SEND_WINDOW_BYTES,
  SEND_WINDOW_MS,
} from './limits.js';
import type { Report } from './messages.proto.js';

const INTERVALS = 16;
const INTERVAL_MS = SEND_WINDOW_MS / INTERVALS;
/** After a batch has waited this long, the initial window is no longer added, and this share of it is the minimum. */
const SLOW_MS = 0.75 * SEND_WINDOW_MS;
const MIN_SHARE = 0.25;
/** A batch that comes back this long after the previous one ends a pause of the backbone. */
const PAUSE_MS = SEND_WINDOW_MS / 4;
/** The backlog of a pause needs some rotations to come back. Until then the low rate says nothing about the lines. */
const RECOVERY_MS = SEND_WINDOW_MS / 2;

/**
 * The bytes that a node may have on their way: as many as have come back within `SEND_WINDOW_MS`. By Little's law, its messages then
 * wait about that long at most, whatever the slowest line carries. While they come back sooner, the window grows as in slow start.
 */
export class SendWindow {
  private readonly returned = new Float64Array(INTERVALS);
  private interval = 0;
  private total = 0;
  private readonly sentAt = new Fifo<number>();
  private isSlow = false;
  private maxBytes = SEND_WINDOW_BYTES;
  private cameBackAt = 0;
  /** The window before a pause, which is the minimum until `recoveryEnd`. */
  private keptBytes = 0;
  private recoveryEnd = 0;

  /** @param nodes the number of nodes in the wide order */
  constructor(
    private readonly clock: Clock,
    private readonly nodes: () => number,
  ) {}

  get bytes(): number {
    const initial = INITIAL_WINDOWS_BYTES / this.nodes();
    const measured = this.isSlow ? Math.max(this.total, MIN_SHARE * initial) : this.total + initial;
    return Math.min(this.maxBytes, Math.max(measured, this.keptBytes));
  }

  /** A batch waits for the backbone's token, so a fixed limit would leave a long, fast line idle. */
  setDistance(gateway: Report | undefined): void {
    if (gateway === undefined) return;
    const rotationMs = ((gateway.ringsHeard + 1) * gateway.roundTripMs) / 2;
    this.maxBytes = Math.min(MAX_SEND_WINDOW_BYTES, Math.max(SEND_WINDOW_BYTES, SEND_BYTES_PER_MS * rotationMs));
  }

  sent(): void {
    const now = this.clock.now();
    // After an idle time the lines may be slower. A pause of the backbone leaves the window as it is.
    if (this.sentAt.length === 0) this.expire(now);
    this.sentAt.push(now);
  }

  /** The oldest batch has come back. */
  cameBack(bytes: number): void {
    const now = this.clock.now();
    if (now - this.cameBackAt > PAUSE_MS && !this.isSlow && this.keptBytes === 0) {
      this.keptBytes = this.bytes;
      this.recoveryEnd = now + RECOVERY_MS;
    }
    this.cameBackAt = now;
    this.isSlow = now - this.sentAt.shift()! > SLOW_MS;
    this.expire(now);
    this.returned[this.interval % INTERVALS]! += bytes;
    this.total += bytes;
  }

  private expire(now: number): void {
    if (now >= this.recoveryEnd) this.keptBytes = 0;
    const { returned } = this;
    const current = Math.floor(now / INTERVAL_MS);
    for (let next = Math.max(this.interval, current - INTERVALS) + 1; next <= current; next++) {
      this.total -= returned[next % INTERVALS]!;
      returned[next % INTERVALS] = 0;
    }
    this.interval = current;
  }
}
