/** The effect of a reader's backlog on its group. Recordings contain these numbers. */
export const ReaderState = {
  KEEPS_UP: 0,
  /** The group's senders are slowed down. */
  HOLDS: 1,
  /** The reader is named, and slows nobody down. */
  LAGS: 5,
} as const;

/** A backlog of this size is more than a short delay of its reader explains. */
export const FAR_BEHIND_BYTES = 16 * 1024 * 1024;
/** A hold begins when the backlog is this multiple of the room that is left, and ends when both are equal: at 60 % and 50 % of a limit. */
const HOLD_FACTOR = 1.5;

export interface ReaderTimeouts {
  /** A reader that is far behind for this long is named. */
  readonly lagTimeoutMs: number;
  /** A reader that reads nothing for this long is stalled. */
  readonly stallTimeoutMs: number;
  /** A hold that has not shortened the backlog in this time is given up. */
  readonly holdTimeoutMs: number;
}

export const READER_TIMEOUTS: ReaderTimeouts = { lagTimeoutMs: 10_000, stallTimeoutMs: 30_000, holdTimeoutMs: 90_000 };

/** A dynamic threshold, as for the shared buffer of a switch: any number of backlogs that stop here leave some room. */
export function isNearLimit(bytes: number, roomBytes: number): boolean {
  return bytes > HOLD_FACTOR * Math.max(0, roomBytes);
}

/** Follows one reader's backlog, and decides when it holds its group. */
export class ReaderMonitor {
  state: number = ReaderState.KEEPS_UP;
  isNearLimit = false;
  isStalled = false;
  /** It has not kept up with slowed senders. */
  isTooSlow = false;
  private progressAt: number | undefined;
  private farBehindAt: number | undefined;
  /** The backlog with which the next check of a hold compares, and its time. */
  private checkedBytes = 0;
  private checkedAt = 0;

  constructor(private readonly timeouts: ReaderTimeouts = READER_TIMEOUTS) {}

  /** Slowing the senders down would not save this reader. */
  get isGivenUp(): boolean {
    return this.isStalled || this.isTooSlow;
  }

  /** `roomBytes` is how much the backlog may still grow. */
  update(bytes: number, roomBytes: number, hasRead: boolean, now: number): void {
    const { lagTimeoutMs, stallTimeoutMs, holdTimeoutMs } = this.timeouts;
    if (hasRead) this.progressAt = now;
    if (bytes === 0) this.progressAt = undefined;
    this.isStalled = bytes > 0 && now - (this.progressAt ??= now) >= stallTimeoutMs;

    const staysNearLimit = this.isNearLimit && bytes > Math.max(0, roomBytes);
    this.isNearLimit = staysNearLimit || isNearLimit(bytes, roomBytes);
    const isUnderTest = staysNearLimit && !this.isStalled;
    if (!isUnderTest || now - this.checkedAt >= holdTimeoutMs) {
      this.isTooSlow = staysNearLimit && (isUnderTest ? bytes > this.checkedBytes : this.isTooSlow);
      this.checkedBytes = bytes;
      this.checkedAt = now;
    }

    if (bytes < FAR_BEHIND_BYTES) this.farBehindAt = undefined;
    const lags = bytes >= FAR_BEHIND_BYTES && now - (this.farBehindAt ??= now) >= lagTimeoutMs;
    if (this.isNearLimit && !this.isGivenUp) this.state = ReaderState.HOLDS;
    else this.state = lags || this.isNearLimit ? ReaderState.LAGS : ReaderState.KEEPS_UP;
  }
}
