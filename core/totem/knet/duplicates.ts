/** The number of recent messages that are remembered. */
const REMEMBERED = 4096;
const NUMBERS = 0x10000;

/**
 * Filters duplicates of one host's messages, which arrive over several links. Sequence numbers have 16 bits and wrap around. A
 * restarted host counts from 1 again, and announces that with a PING with number 0.
 */
export class DuplicateWindow {
  private readonly seen = new Uint8Array(REMEMBERED);
  private newest = 0;
  private lastTimedPing = 0;
  private lastMark = -1;
  private hasDataSincePing = false;
  /** A bit for each link that has carried data since the last reset. */
  private linksWithData = 0;

  /** Whether a message is new. It stays new for all its fragments, until `delivered` is called. */
  isNew(seq: number, link: number): boolean {
    this.linksWithData |= 1 << link;
    this.hasDataSincePing = true;
    const behind = distance(seq, this.newest);
    if (behind <= REMEMBERED) return this.seen[seq % REMEMBERED] === 0;
    this.advance(seq);
    return true;
  }

  delivered(seq: number): void {
    this.seen[seq % REMEMBERED] = 1;
  }

  /** The number of messages that have started after this one. */
  newerThan(seq: number): number {
    return distance(seq, this.newest);
  }

  /** Handles a PING, which carries the number of its host's last message. Returns true if the host has restarted. */
  ping(seq: number, timed: boolean, link: number): boolean {
    if (!timed) {
      this.mark(seq);
      return false;
    }
    // A host may restart before any of its PINGs had another number. A link keeps the order of packets, so a 0 after data is a restart too.
    const hasRestarted = seq === 0 && (this.lastTimedPing !== 0 || (this.linksWithData & (1 << link)) !== 0);
    if (hasRestarted) this.reset();
    this.lastTimedPing = seq;
    return hasRestarted;
  }

  private mark(seq: number): void {
    // The same PING arrives over every link.
    if (seq === this.lastMark) return;
    this.lastMark = seq;
    // An untimed PING is sent at fixed message counts. If no data has arrived since the last one, the window may be a full wraparound
    // old.
    if (!this.hasDataSincePing) this.seen.fill(0);
    this.hasDataSincePing = false;
    if (distance(seq, this.newest) > REMEMBERED) this.advance(seq);
  }

  /** Called when the host has restarted, or is unreachable over all links. */
  reset(): void {
    this.seen.fill(0);
    this.newest = 0;
    this.lastMark = -1;
    this.linksWithData = 0;
  }

  private advance(seq: number): void {
    const steps = distance(this.newest, seq);
    if (steps > REMEMBERED) this.seen.fill(0);
    else for (let step = 1; step <= steps; step++) this.seen[(this.newest + step) % REMEMBERED] = 0;
    this.newest = seq;
  }
}

/** Steps from a to b. */
function distance(a: number, b: number): number {
  return (b - a + NUMBERS) % NUMBERS;
}
