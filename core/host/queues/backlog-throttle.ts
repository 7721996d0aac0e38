/** The fraction of a client's queue limit at which it counts as behind. It has caught up at half of that. */
const BEHIND = 1 / 4;
/** The same for a client that reads. Sending faster than it reads would only cost it time, and the daemon a copy of each event. */
const BEHIND_WHILE_READING = 1 / 1024;
/** The fraction that a client that is behind may still send: at first, and again for each interval in which it reads nothing. */
const ALLOWANCE = 1 / 512;
const INTERVAL_MS = 100;
/** Bytes that it may also send for each byte that it reads. */
const ALLOWANCE_PER_BYTE_READ = 1 / 32;

/**
 * Throttles a client whose events pile up, so that its own multicasts do not get it disconnected. It is never stopped for good: many
 * programs retry a send without dispatching, and the backlog may consist of other members' messages.
 */
export class BacklogThrottle {
  private isBehind = false;
  /** The client has read some of its current backlog within the last interval. */
  private isReading = false;
  private allowance = 0;
  /** When the client last read an event or got an allowance. Undefined until the first flush of a backlog. */
  private progressAt: number | undefined;

  constructor(private readonly queueLimit: number) {}

  /** The client must not multicast now. */
  get isClosed(): boolean {
    return this.isBehind && this.allowance < 0;
  }

  private get threshold(): number {
    return this.queueLimit * (this.isReading ? BEHIND_WHILE_READING : BEHIND);
  }

  queued(backlogBytes: number): void {
    if (this.isBehind || backlogBytes <= this.threshold) return;
    this.isBehind = true;
    this.allowance = this.queueLimit * ALLOWANCE;
  }

  requested(bytes: number): void {
    if (this.isBehind) this.allowance -= bytes;
  }

  flushed(backlogBytes: number, readBytes: number, now: number): void {
    const maxAllowance = this.queueLimit * ALLOWANCE;
    if (readBytes > 0) {
      this.isReading = backlogBytes > 0;
      this.progressAt = this.isReading ? now : undefined;
      this.allowance = Math.min(maxAllowance, this.allowance + readBytes * ALLOWANCE_PER_BYTE_READ);
    } else if (now - (this.progressAt ??= now) >= INTERVAL_MS) {
      this.isReading = false;
      this.progressAt = now;
      this.allowance = Math.min(0, this.allowance) + maxAllowance;
    }
    if (backlogBytes < this.threshold / 2) this.isBehind = false;
  }
}
