/** Fractions of a client's queue limit at which it counts as behind, and as caught up again. */
const BEHIND = 1 / 4;
const CAUGHT_UP = 1 / 8;
/** The fraction that a client that is behind may still send: at first, and again for each interval in which it reads nothing. */
const ALLOWANCE = 1 / 512;
const INTERVAL_MS = 100;

/**
 * Throttles a client whose events pile up, so that its own multicasts do not get it disconnected. It is never stopped for good: many
 * programs retry a send without dispatching, and the backlog may consist of other members' messages.
 */
export class BacklogThrottle {
  private isBehind = false;
  private allowance = 0;
  /** When the client last read an event or got an allowance. Undefined until the first flush. */
  private progressAt: number | undefined;

  constructor(private readonly queueLimit: number) {}

  /** The client must not multicast now. */
  get isClosed(): boolean {
    return this.isBehind && this.allowance < 0;
  }

  queued(backlogBytes: number): void {
    if (this.isBehind || backlogBytes <= this.queueLimit * BEHIND) return;
    this.isBehind = true;
    this.allowance = this.queueLimit * ALLOWANCE;
    this.progressAt = undefined;
  }

  requested(bytes: number): void {
    if (this.isBehind) this.allowance -= bytes;
  }

  flushed(backlogBytes: number, hasRead: boolean, now: number): void {
    if (backlogBytes < this.queueLimit * CAUGHT_UP) this.isBehind = false;
    if (hasRead || this.progressAt === undefined) this.progressAt = now;
    if (now - this.progressAt < INTERVAL_MS) return;
    this.progressAt = now;
    this.allowance = Math.min(0, this.allowance) + this.queueLimit * ALLOWANCE;
  }
}
