/** Sizes that are tried at once where the longest does not come through. */
const TRIES = 8;
/** What gets no answer is asked for again, for a packet may be lost for any reason; so many times in all. */
const ROUNDS_MOST = 2;
/** Between two looks whether packets as long as those in use still come through; and to the first search after one that found less. */
const CHECK_MS = 1000;
const IP_BYTES_MOST = 65_535;

/**
 * The longest IP packet that comes through to one host over one link. Several sizes are asked for at once, so that the answer is there
 * after one round trip where the interface's own size will do, and after a few elsewhere. The size in use is asked for again and again:
 * a way that has become narrower swallows messages while it lets the short heartbeats pass.
 */
export class PathMtu {
  /** The longest that has come through; what every network carries until then. */
  size: number;
  /** The shortest that has not, since the search began. */
  private tooLong = 0;
  private asked: readonly number[] = [];
  private askedAt = -Infinity;
  private rounds = 0;
  private searchAt = -Infinity;
  /** What made the way narrow may pass. */
  private againMs = CHECK_MS;

  constructor(private readonly least: number) {
    this.size = least;
  }

  /** The link has come up anew: nothing is known. */
  reset(): void {
    this.size = this.least;
    this.tooLong = this.rounds = 0;
    this.asked = [];
    this.askedAt = this.searchAt = -Infinity;
    this.againMs = CHECK_MS;
  }

  /** More is about to be known. */
  get isSearching(): boolean {
    return this.asked.length > 0 || this.tooLong - 1 > this.size;
  }

  /** More than the first question whether the size in use still holds is open. */
  get isInDoubt(): boolean {
    return this.rounds > 0 || this.tooLong - 1 > this.size;
  }

  /** A packet of this size got through. */
  answered(size: number): void {
    if (!this.asked.includes(size)) return;
    this.size = Math.max(this.size, size);
    // Of a round the longest says all; and where some came through, the others are too long.
    this.rounds = ROUNDS_MOST - 1;
    if (size === this.asked.at(-1)) this.endRound();
  }

  /**
   * The sizes to ask for now, the longest last. `answerMs`: how long an answer may take; `searchMs`: from one
   * search for a longer size to the next.
   */
  due(now: number, interfaceMtu: number, answerMs: number, searchMs: number): readonly number[] {
    const most = Math.min(interfaceMtu, IP_BYTES_MOST);
    if (this.asked.length > 0) {
      if (now - this.askedAt < answerMs) return [];
      if (++this.rounds < ROUNDS_MOST) return this.ask(now, this.asked);
      this.giveUp();
    }
    if (most < this.size) this.size = Math.max(this.least, most);
    if (now >= this.searchAt && this.tooLong - 1 <= this.size) {
      const isLongest = this.size === most;
      this.searchAt = now + (isLongest ? searchMs : Math.min(searchMs, this.againMs));
      this.againMs = isLongest ? CHECK_MS : 2 * this.againMs;
      this.tooLong = most + 1;
      if (!isLongest) return this.ask(now, [most]);
    }
    const room = this.tooLong - 1 - this.size;
    if (room > 0) {
      const count = Math.min(TRIES, room);
      return this.ask(
        now,
        Array.from({ length: count }, (_, i) => this.size + Math.ceil((room * (i + 1)) / count)),
      );
    }
    return this.size > this.least && now - this.askedAt >= CHECK_MS ? this.ask(now, [this.size]) : [];
  }

  private giveUp(): void {
    const first = this.asked.find((size) => size > this.size);
    if (first !== undefined) this.tooLong = first;
    else {
      this.tooLong = this.size;
      this.size = this.least;
      this.againMs = CHECK_MS;
    }
    this.endRound();
  }

  private endRound(): void {
    this.asked = [];
    this.rounds = 0;
  }

  private ask(now: number, sizes: readonly number[]): readonly number[] {
    this.asked = sizes;
    this.askedAt = now;
    return sizes;
  }
}
