import type { Cpus } from '../../platform/cpus.js';

/** Shorter than a client of libqb needs to send the 278 requests at which it spins. */
export const PAUSE_MS = 0.6;
/** A pause that only tests for a flood. */
const TRIAL_MS = 0.2;
/** Requests per pause that mark a client as flooding. One that waits for its replies sends at most one. */
const FLOOD_REQUESTS = 2;
/** A client with this many unread requests floods. */
const FLOOD_BACKLOG = 48;
/** With this many, no pause is needed. */
const ENOUGH_REQUESTS = 200;
/** Consecutive pauses in which a client may make no progress, since it does not get a CPU in each. */
export const MAX_UNPRODUCTIVE_PAUSES = 8;
/**
 * Wake-ups between trial pauses, which double with each trial that finds no flood. A call takes several wake-ups, and garbage
 * collections already delay almost one call in a hundred, so more frequent trials would set a waiting client's 99th percentile.
 */
const TRIAL_INTERVAL = { min: 256, max: 4096 };

export interface Sender {
  /** Its requests in shared memory. */
  readonly unread: number;
  /** An earlier request waits for room in the ring's queue. */
  readonly waitsForRing: boolean;
}

/**
 * A real-time daemon preempts a client for each request, and spends a token rotation on that one request. When CPUs are scarce, the
 * client then hardly runs. So while a client floods, the daemon pauses briefly before reading, to let requests accumulate.
 * It never pauses while a client waits for the ring, because that would only delay the token that makes room.
 */
export class FloodPauses {
  private pausesLeft = 0;
  private interval = TRIAL_INTERVAL.min;
  private toSkip = this.interval;

  constructor(private readonly cpus: Cpus) {}

  /** Call before reading requests. */
  pauseIfWorthIt(senders: Iterable<Sender>): void {
    let isRingFull = false;
    for (const { unread, waitsForRing } of senders) {
      // A few long requests fill the shared memory, so any backlog behind a full ring is a flood.
      if (unread >= (waitsForRing ? 1 : FLOOD_BACKLOG)) this.pausesLeft = MAX_UNPRODUCTIVE_PAUSES;
      isRingFull ||= waitsForRing;
    }
    const before = mostUnread(senders);
    if (isRingFull || before >= ENOUGH_REQUESTS) return;
    // A client that waits for its answers has at most one unread request.
    if (before >= FLOOD_REQUESTS) this.toSkip = Math.min(this.toSkip, TRIAL_INTERVAL.min);
    if (this.pausesLeft === 0 && this.toSkip-- > 0) return;
    const isBusy = this.cpus.areAllBusy();
    if (isBusy) this.cpus.yieldFor(this.pausesLeft > 0 ? PAUSE_MS : TRIAL_MS);
    const isFlood = isBusy && mostUnread(senders) - before >= FLOOD_REQUESTS;
    if (isFlood) this.interval = TRIAL_INTERVAL.min;
    else if (isBusy && this.pausesLeft === 0) this.interval = Math.min(2 * this.interval, TRIAL_INTERVAL.max);
    this.pausesLeft = isFlood ? MAX_UNPRODUCTIVE_PAUSES : Math.max(0, this.pausesLeft - 1);
    this.toSkip = this.interval;
  }
}

function mostUnread(senders: Iterable<Sender>): number {
  let most = 0;
  for (const { unread } of senders) most = Math.max(most, unread);
  return most;
}
