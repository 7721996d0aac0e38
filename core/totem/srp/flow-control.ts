import type { RingTuning } from '../../base/ring.js';
import type { OrfToken } from '../wire/orf-token.js';
import type { RingParameters } from './parameters.js';
import { before, distance } from './sequence.js';
import { WINDOW } from './sort-queue.js';

/** Frames that a node on a tuned ring may send per visit even if others have used up the window, so that no node starves. */
const MIN_ALLOWED = 4;
/**
 * While other members send little, a heavy sender limits its bursts to this many frames, or this many times their traffic: their
 * messages wait for the token, and the token waits for these bursts.
 */
const SHORT_BURST = 40;
const SHORT_BURST_FACTOR = 8;
/** Token visits' worth of frames to queue. One would do if clients always refilled the queue as soon as it is empty. */
const VISITS_AHEAD = 2;
/** Visits without traffic from others after which this node is the only sender. A request-reply client misses an occasional token. */
const ALONE_VISITS = 8;
/** Frames that are longer than any network's packets, as knet's are: a window of them is megabytes. */
const LONG_FRAME_BYTES = 16 * 1024;
/** Half of a client's shared memory. Messages that do not fit there are copied twice more. */
const ROTATION_BYTES = 512 * 1024;
/** A slow rotation carries more data, so that a gigabit link with high latency stays full. */
const BYTES_PER_MS = 125_000;

/**
 * Totem's flow control, with Corosync's arithmetic (u32, wrapping). The token counts the frames sent in the last rotation (fcc) and
 * the frames queued on all nodes (backlog), and each node takes its share of the window.
 *
 * Once all members have agreed on other values (`tune`), those apply, and the window covers the frames sent between two visits: a
 * node's own frames from its last visit do not count against it. Corosync's rule halves the rate of a single sender whose
 * `max_messages` equals the window.
 */
export class FlowControl {
  /** Sent at the last visit (my_trc). */
  private sentBefore = 0;
  /** Queued at the last visit (my_pbl). */
  private backlogBefore = 0;
  private backlog = 0;
  private agreed: RingTuning | undefined;
  /** Visits since another member last sent a frame. */
  private alone = ALONE_VISITS;
  /** Values set at run time. They limit this node even if the members agree on more. */
  private readonly cap = { windowSize: Infinity, maxMessages: Infinity };

  /** Starts a new ring, with no traffic history and no agreed tuning. */
  reset(): void {
    this.sentBefore = this.backlogBefore = this.backlog = 0;
    this.alone = ALONE_VISITS;
    this.agreed = undefined;
  }

  /** The values that the members agreed on; undefined if the configured values apply. */
  get tuning(): RingTuning | undefined {
    return this.agreed;
  }

  /** The useful queue length in frames: a longer queue adds latency and no throughput. */
  queueTarget({ maxMessages }: RingParameters): number {
    if (this.isAlone) return VISITS_AHEAD * (this.agreed?.maxMessages ?? maxMessages);
    return SHORT_BURST + VISITS_AHEAD * this.sentBefore;
  }

  /** The useful queue length by bytes, in frames; Infinity if frames are short. */
  longFrameQueueTarget(frameBytes: number, members: number, rotationMs: number): number {
    if (frameBytes < LONG_FRAME_BYTES) return Infinity;
    const frames = Math.max(ROTATION_BYTES, rotationMs * BYTES_PER_MS) / frameBytes;
    return Math.max(MIN_ALLOWED, Math.floor(this.isAlone ? frames : frames / members));
  }

  /** No other member has sent anything for several visits. */
  get isAlone(): boolean {
    return this.alone >= ALONE_VISITS;
  }

  tune(tuning: RingTuning): void {
    const { cap } = this;
    const windowSize = Math.min(tuning.windowSize, cap.windowSize);
    const maxMessages = Math.min(tuning.maxMessages, cap.maxMessages, windowSize);
    this.agreed = { windowSize, maxMessages };
  }

  /** Caps these values on this node, whatever the members agree on. */
  limit(set: Partial<Pick<RingTuning, 'windowSize' | 'maxMessages'>>): void {
    Object.assign(this.cap, set);
    if (this.agreed !== undefined) this.tune(this.agreed);
  }

  /** The number of frames that may be sent at this visit, retransmissions included, with `waiting` frames queued. */
  allowed(token: OrfToken, waiting: number, parameters: RingParameters): number {
    this.backlog = waiting;
    const { windowSize } = this.agreed ?? parameters;
    const others = (token.fcc - this.sentBefore) >>> 0;
    this.alone = others > 0 ? 0 : this.alone + 1;
    let allowed = this.agreed === undefined ? configured(token, parameters) : this.tuned(others, this.agreed);
    const everywhere = (token.backlog + this.backlog - this.backlogBefore) >>> 0;
    if (everywhere !== 0) {
      const share = Math.floor((windowSize * this.backlogBefore) / everywhere);
      if (share > 0) allowed = Math.min(allowed, share);
    }
    return allowed;
  }

  /** Allows no new messages if they would leave the oldest unreleased message more than the sort queue's window behind. */
  withinWindow(allowed: number, token: OrfToken, lastReleased: number, parameters: RingParameters): number {
    const { windowSize } = this.agreed ?? parameters;
    const limit = (lastReleased + WINDOW - allowed - windowSize) >>> 0;
    if (before(limit, token.seq)) return 0;
    // The limit wraps around if `window_size` or `max_messages` is close to 2^32.
    return Math.max(0, Math.min(allowed, WINDOW - 1 - distance(lastReleased, token.seq)));
  }

  /** Updates the token's fcc and backlog. */
  update(token: OrfToken, sent: number): void {
    token.fcc = (token.fcc + sent - this.sentBefore) >>> 0;
    token.backlog = (token.backlog + this.backlog - this.backlogBefore) >>> 0;
    this.sentBefore = sent;
    this.backlogBefore = this.backlog;
  }

  /** Counts frames that were sent while the token rested here. */
  add(token: OrfToken, sent: number): void {
    this.update(token, this.sentBefore + sent);
  }

  private tuned(others: number, { windowSize, maxMessages }: RingTuning): number {
    const burst = this.isAlone ? maxMessages : Math.max(SHORT_BURST, SHORT_BURST_FACTOR * others);
    return Math.min(maxMessages, burst, Math.max(MIN_ALLOWED, windowSize - others));
  }
}

function configured(token: OrfToken, { windowSize, maxMessages }: RingParameters): number {
  return Math.min(maxMessages, (windowSize - token.fcc) >>> 0);
}
