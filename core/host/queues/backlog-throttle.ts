/** A client that reads counts as behind from here, and has caught up at half of it. */
const BEHIND_BYTES = 64 * 1024;
/** The time that such a client gets to catch up. */
const CATCH_UP_MS = 250;
/** The bytes that a throttled client may still send, at first and for each interval in which it reads nothing: a fraction of its limit, up to a size. */
const ALLOWANCE = 1 / 512;
const MAX_ALLOWANCE_BYTES = 128 * 1024;
const INTERVAL_MS = 100;
/** Bytes that it may also send for each byte that it reads. */
const ALLOWANCE_PER_BYTE_READ = 1 / 32;

/**
 * Throttles a client whose own events pile up. Near its limit, that keeps its own multicasts from getting it disconnected. Before, it
 * gets one short pause for each backlog, and only while it reads: a flood is faster if the daemon need not queue each event.
 *
 * It is never stopped for good: many programs retry a send without dispatching, and the backlog may consist of other members' messages.
 */
export class BacklogThrottle {
  private readonly maxAllowance: number;
  private isBehind = false;
  /** The client has read some of its current backlog within the last interval. */
  private isReading = false;
  private allowance = 0;
  /** When the client last read an event or got an allowance. Undefined until the first flush of a backlog. */
  private progressAt: number | undefined;
  /** When the pause for the current backlog began. */
  private pausedAt: number | undefined;
  private isPauseOver = false;

  constructor(queueLimit: number) {
    this.maxAllowance = Math.min(queueLimit * ALLOWANCE, MAX_ALLOWANCE_BYTES);
  }

  /** The client must not multicast now. */
  get isClosed(): boolean {
    return this.isBehind && this.allowance < 0;
  }

  private get mayPause(): boolean {
    return this.isReading && !this.isPauseOver;
  }

  queued(backlogBytes: number, isNearLimit: boolean): void {
    if (this.isBehind || !(isNearLimit || (this.mayPause && backlogBytes > BEHIND_BYTES))) return;
    this.isBehind = true;
    this.allowance = this.maxAllowance;
  }

  requested(bytes: number): void {
    if (this.isBehind) this.allowance -= bytes;
  }

  flushed(backlogBytes: number, readBytes: number, isNearLimit: boolean, now: number): void {
    if (backlogBytes < BEHIND_BYTES / 2) this.pausedAt = undefined;
    else if (this.isClosed) this.pausedAt ??= now;
    this.isPauseOver = now - (this.pausedAt ?? now) >= CATCH_UP_MS;
    if (readBytes > 0) {
      this.isReading = backlogBytes > 0;
      this.progressAt = this.isReading ? now : undefined;
      this.allowance = Math.min(this.maxAllowance, this.allowance + readBytes * ALLOWANCE_PER_BYTE_READ);
    } else if (now - (this.progressAt ??= now) >= INTERVAL_MS) {
      this.isReading = false;
      this.progressAt = now;
      this.allowance = Math.min(0, this.allowance) + this.maxAllowance;
    }
    this.isBehind &&= isNearLimit || (this.mayPause && backlogBytes >= BEHIND_BYTES / 2);
  }
}
