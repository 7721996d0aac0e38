import type { Timer } from '../../base/clock.js';
import { SequencerKind } from '../wire/sequencer-frame.js';
import type { RingState } from './ring-state.js';

/** A request is repeated after this many round trips, but no sooner than a busy sequencer answers. */
const ROUND_TRIPS = 3;
const MIN_TIMEOUT_MS = 2;
const BACKOFF = 1.5;
/** After this many repetitions the path to the sequencer may be broken. */
const MAX_REPEATS = 3;

/** Asks the sequencer for numbers until this node's frames have left. */
export class NumberRequests {
  /** The waiting frames for which numbers have been requested. */
  private requested = 0;
  private repeats = 0;
  /** Created on first use, because recordings number the timers. */
  private timer: Timer | undefined;

  constructor(
    private readonly ring: RingState,
    private readonly callToken: () => void,
  ) {}

  /** The partly filled frame stays open until its number arrives, so later messages need no request of their own. */
  get waiting(): number {
    const { sendingPaused, queueInUse, listener } = this.ring;
    return sendingPaused ? 0 : queueInUse.length + (listener.hasPartialFrame === true ? 1 : 0);
  }

  get isUnanswered(): boolean {
    return this.repeats >= MAX_REPEATS;
  }

  reset(): void {
    this.requested = this.repeats = 0;
    this.timer?.stop();
  }

  /** Requests numbers if more frames wait than at the last request. */
  update(): void {
    if (this.waiting <= this.requested) return;
    this.send();
    if (this.timer?.running !== true) this.awaitGrant();
  }

  sent(frames: number): void {
    if (frames >= this.requested) return this.reset();
    this.requested -= frames;
    this.repeats = 0;
    this.awaitGrant();
  }

  private send(): void {
    const { numbering, order, nodeId, roundTrips } = this.ring;
    this.requested = this.waiting;
    const distanceUs = Math.ceil(1000 * roundTrips.toSendersMs);
    numbering.send(numbering.sequencer, SequencerKind.REQUEST, order.lastUsed, this.requested, nodeId, distanceUs);
  }

  private awaitGrant(): void {
    const { roundTrips, numbering, parameters } = this.ring;
    const timeoutMs = Math.max(MIN_TIMEOUT_MS, ROUND_TRIPS * roundTrips.to(numbering.sequencer));
    const factor = BACKOFF ** Math.max(0, this.repeats - MAX_REPEATS);
    this.timer ??= this.ring.clock.timer(this.repeat);
    this.timer.start(Math.min(timeoutMs * factor, parameters.tokenRetransmitMs));
  }

  private readonly repeat = (): void => {
    if (this.waiting === 0) return this.reset();
    this.ring.statistics.sequencerRetries++;
    this.repeats++;
    this.send();
    this.awaitGrant();
    if (this.isUnanswered) this.callToken();
  };
}
