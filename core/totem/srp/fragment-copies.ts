import { PACKET_BYTES } from './byte-window.js';

/** With this many, most frames of 64 KB arrive at 30 % loss. */
const MAX_COPIES = 5;
/** The additional bytes of one token visit, which the receivers' buffers have to hold. */
const MAX_EXTRA_BYTES = 512 * 1024;
/** After this many successful retransmissions in a row, one copy less is tried. */
const SUCCESSES = 8;

/**
 * Chooses how often a retransmission sends each fragment of a long frame. A receiver drops a frame that lacks any fragment, and cannot
 * combine two retransmissions. So at 10 % loss, fewer than one in a hundred plain retransmissions of 64 KB arrive.
 *
 * Only the first frame of a visit shows random loss. A full queue drops the later ones, and copies would make that worse.
 */
export class FragmentCopies {
  private copies = 1;
  private successes = 0;
  private firstSeq: number | undefined;
  private visit = 0;
  private extraBytes = 0;

  reset(): void {
    this.copies = 1;
    this.successes = this.visit = 0;
    this.firstSeq = undefined;
  }

  /** The copies for a frame that is retransmitted now. */
  next(seq: number, bytes: number, visit: number): number {
    if (bytes <= PACKET_BYTES) return 1;
    if (visit !== this.visit) this.beginVisit(seq, visit);
    this.extraBytes += (this.copies - 1) * bytes;
    return this.extraBytes <= MAX_EXTRA_BYTES ? this.copies : 1;
  }

  private beginVisit(seq: number, visit: number): void {
    const hasFailed = seq === this.firstSeq;
    this.successes = hasFailed ? 0 : this.successes + 1;
    if (hasFailed) this.copies = Math.min(MAX_COPIES, this.copies + 1);
    else if (this.successes % SUCCESSES === 0) this.copies = Math.max(1, this.copies - 1);
    this.firstSeq = seq;
    this.visit = visit;
    this.extraBytes = 0;
  }
}
