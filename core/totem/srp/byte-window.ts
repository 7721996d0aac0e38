/** A longer frame, as on knet, travels in several packets. */
export const PACKET_BYTES = 1500;

const FIRST_BYTES = 24 * 1024;
const MIN_BYTES = 4096;
const MAX_BYTES = 4 * 1024 * 1024;
/** The limit is what the slowest line carries in this time, which its queue should hold. */
const QUEUE_MS = 20;
/** A shorter delay cannot be told from scheduling. */
const MIN_DELAY_MS = 2;
/** Writers that wait for their commits send in only some rotations, so a peak is remembered, and fades by this factor in each. */
const PEAK_DECAY = 0.9;

/**
 * Limits the bytes of long frames that a sequencer numbers in one rotation. Totem's window counts frames, so on knet it admits
 * megabytes. The token paces them, because it queues behind them on a slow line, but a sequencer does not wait for the token.
 */
export class ByteWindow {
  private limit = FIRST_BYTES;
  /** Since the token's last visit, and between its last two. */
  private bytes = 0;
  private earlierBytes = 0;
  private peakBytes = 0;
  private shortestMs = Infinity;
  private earlierDelayMs = 0;
  /** Consecutive rotations in which the token had the right to number. */
  private paced = 0;

  get isFull(): boolean {
    return this.bytes > this.limit;
  }

  /** The token keeps the right to number while this holds. */
  get wasFull(): boolean {
    return Math.max(this.peakBytes, this.bytes) > this.limit;
  }

  reset(): void {
    this.limit = FIRST_BYTES;
    this.bytes = this.earlierBytes = this.peakBytes = this.paced = 0;
    this.shortestMs = Infinity;
  }

  add(frameBytes: number): void {
    if (frameBytes > PACKET_BYTES) this.bytes += frameBytes;
  }

  /**
   * Frames delay the rotation in which they were sent or the next, which shows the line's rate. Beside a sequencer the token leaves
   * later than the frames and may miss their queue, so such a rotation never raises the limit.
   */
  rotated(rotationMs: number, isSequenced: boolean): void {
    if (rotationMs > 0) this.shortestMs = Math.min(this.shortestMs, rotationMs);
    const delayMs = Math.max(MIN_DELAY_MS, rotationMs - this.shortestMs);
    const carried = (this.earlierBytes * QUEUE_MS) / Math.max(delayMs, this.earlierDelayMs);
    this.paced = isSequenced ? 0 : this.paced + 1;
    this.peakBytes = Math.max(Math.floor(PEAK_DECAY * this.peakBytes), this.earlierBytes + this.bytes);
    if (delayMs > QUEUE_MS && this.peakBytes > this.limit / 2) this.limit = Math.max(MIN_BYTES, this.limit / 2);
    else if (this.paced >= 2) this.limit = Math.min(MAX_BYTES, Math.max(this.limit, carried));
    this.earlierDelayMs = delayMs;
    this.earlierBytes = this.bytes;
    this.bytes = 0;
  }
}
