import type { Clock } from '../../base/clock.js';
import { INITIAL_WINDOWS_BYTES, SEND_WINDOW_BYTES, SEND_WINDOW_MS } from './limits.js';

const INTERVALS = 16;
const INTERVAL_MS = SEND_WINDOW_MS / INTERVALS;

/**
 * The bytes that a node may have on their way: as many as have come back within `SEND_WINDOW_MS`. By Little's law, its messages then
 * wait about that long at most, whatever the slowest line carries. While they come back sooner, the window grows as in slow start.
 */
export class SendWindow {
  private readonly returned = new Float64Array(INTERVALS);
  private interval = 0;
  private total = 0;

  /** @param nodes the number of nodes in the wide order */
  constructor(
    private readonly clock: Clock,
    private readonly nodes: () => number,
  ) {}

  get bytes(): number {
    return Math.min(SEND_WINDOW_BYTES, Math.max(this.total, INITIAL_WINDOWS_BYTES / this.nodes()));
  }

  cameBack(bytes: number): void {
    this.expire();
    this.returned[this.interval % INTERVALS]! += bytes;
    this.total += bytes;
  }

  expire(): void {
    const { returned } = this;
    const current = Math.floor(this.clock.now() / INTERVAL_MS);
    for (let next = Math.max(this.interval, current - INTERVALS) + 1; next <= current; next++) {
      this.total -= returned[next % INTERVALS]!;
      returned[next % INTERVALS] = 0;
    }
    this.interval = current;
  }
}
