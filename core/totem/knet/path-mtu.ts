/** The number of sizes probed at once when the largest does not get through. */
const TRIES = 8;
/** Attempts per probe, because a packet may be lost for other reasons than its size. */
const MAX_ROUNDS = 2;
/**
 * The interval for verifying the current size while long packets are sent, and the delay of the first new search after one that found
 * less than the interface's MTU.
 */
const CHECK_MS = 1000;
/** Short packets pass on any path. Probes at the shorter interval would be half of all packets of an idle node. */
const IDLE_CHECK_MS = 10_000;
const MAX_IP_BYTES = 65_535;

/**
 * Path MTU discovery for one link to one host. Several sizes are probed at once, so the search takes one round trip if the interface's
 * MTU works, and a few otherwise. The current size is verified regularly: a path whose MTU has shrunk drops messages while the short
 * heartbeats still pass.
 */
export class PathMtu {
  /** The largest size that got through; initially the minimum MTU. */
  size: number;
  /** The smallest size that has failed in this search. */
  private tooLong = 0;
  private probed: readonly number[] = [];
  private probedAt = -Infinity;
  private rounds = 0;
  private checkMs = IDLE_CHECK_MS;
  private searchAt = -Infinity;
  /** The delay until the next search, because a reduced MTU may be temporary. */
  private againMs = CHECK_MS;

  constructor(private readonly minSize: number) {
    this.size = minSize;
  }

  /** Forgets all results; called when the link comes up. */
  reset(): void {
    this.size = this.minSize;
    this.tooLong = this.rounds = 0;
    this.probed = [];
    this.probedAt = this.searchAt = -Infinity;
    this.againMs = CHECK_MS;
  }

  /** Whether a probe is outstanding or the search is unfinished. */
  get isSearching(): boolean {
    return this.probed.length > 0 || this.tooLong - 1 > this.size;
  }

  /** Whether more than a routine first probe of the current size is outstanding. */
  get isUncertain(): boolean {
    return this.rounds > 0 || this.tooLong - 1 > this.size;
  }

  /** A packet above the minimum MTU has been sent, so the current size must be verified soon. */
  sentLongPacket(): void {
    this.checkMs = CHECK_MS;
  }

  /** A packet of this size got through. */
  answered(size: number): void {
    if (!this.probed.includes(size)) return;
    this.size = Math.max(this.size, size);
    // The largest probe decides the round. If only some get through, the others are too large and need no retry.
    this.rounds = MAX_ROUNDS - 1;
    if (size === this.probed.at(-1)) this.endRound();
  }

  /**
   * The sizes to probe now, the largest last. `answerMs` is the probe timeout, and `searchMs` the interval between searches for a
   * larger size.
   */
  due(now: number, interfaceMtu: number, answerMs: number, searchMs: number): readonly number[] {
    const maxSize = Math.min(interfaceMtu, MAX_IP_BYTES);
    if (this.probed.length > 0) {
      if (now - this.probedAt < answerMs) return [];
      if (++this.rounds < MAX_ROUNDS) return this.probe(now, this.probed);
      this.giveUp();
    }
    if (maxSize < this.size) this.size = Math.max(this.minSize, maxSize);
    if (now >= this.searchAt && this.tooLong - 1 <= this.size) {
      const isLongest = this.size === maxSize;
      this.searchAt = now + (isLongest ? searchMs : Math.min(searchMs, this.againMs));
      this.againMs = isLongest ? CHECK_MS : 2 * this.againMs;
      this.tooLong = maxSize + 1;
      if (!isLongest) return this.probe(now, [maxSize]);
    }
    const room = this.tooLong - 1 - this.size;
    if (room > 0) {
      const count = Math.min(TRIES, room);
      return this.probe(
        now,
        Array.from({ length: count }, (_, i) => this.size + Math.ceil((room * (i + 1)) / count)),
      );
    }
    return this.size > this.minSize && now - this.probedAt >= this.checkMs ? this.probe(now, [this.size]) : [];
  }

  private giveUp(): void {
    const first = this.probed.find((size) => size > this.size);
    if (first !== undefined) this.tooLong = first;
    else {
      this.tooLong = this.size;
      this.size = this.minSize;
      this.againMs = CHECK_MS;
    }
    this.endRound();
  }

  private endRound(): void {
    this.probed = [];
    this.rounds = 0;
  }

  private probe(now: number, sizes: readonly number[]): readonly number[] {
    this.probed = sizes;
    this.probedAt = now;
    if (sizes.length === 1 && sizes[0] === this.size) this.checkMs = IDLE_CHECK_MS;
    return sizes;
  }
}
