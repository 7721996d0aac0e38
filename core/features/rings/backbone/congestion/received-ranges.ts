import { Ack } from './wire.js';

const MAX_RANGES = 64;
/** Acknowledgements are lost too, so each range is in this many. */
const REPEATS = 4;
/** This many packets are acknowledged without delay. */
const MAX_UNACKNOWLEDGED = 256;
const MAX_RANGE_LENGTH = 0xffff;
export const MAX_ACK_BYTES = Ack.RANGES + MAX_RANGES * Ack.RANGE_BYTES;

/** The numbers of the packets that have recently arrived from one gateway. */
export class ReceivedRanges {
  unacknowledged = 0;
  private readonly firsts = new Uint32Array(MAX_RANGES);
  private readonly lengths = new Uint16Array(MAX_RANGES);
  private readonly repeats = new Uint8Array(MAX_RANGES);
  private count = 0;
  private newRanges = 0;
  private arrivedAt = 0;

  /** Returns whether an acknowledgement is due at once. */
  add(number: number, now: number): boolean {
    const { firsts, lengths } = this;
    const last = this.count - 1;
    if (last >= 0 && (firsts[last]! + lengths[last]!) >>> 0 === number && lengths[last]! < MAX_RANGE_LENGTH) {
      lengths[last]!++;
    } else {
      if (this.count === MAX_RANGES) this.dropOldest();
      firsts[this.count] = number;
      lengths[this.count++] = 1;
      this.newRanges++;
    }
    this.repeats[this.count - 1] = REPEATS;
    this.arrivedAt = now;
    return ++this.unacknowledged >= MAX_UNACKNOWLEDGED || this.newRanges >= MAX_RANGES / REPEATS;
  }

  /** Writes the body of the ACK at `offset`, and returns the packet's length. */
  write(view: DataView, offset: number): number {
    view.setFloat64(offset + Ack.ARRIVED_AT, this.arrivedAt, true);
    let at = offset + Ack.RANGES;
    for (let i = 0; i < this.count; i++, at += Ack.RANGE_BYTES) {
      view.setUint32(at, this.firsts[i]!, true);
      view.setUint16(at + 4, this.lengths[i]!, true);
      this.repeats[i]!--;
    }
    while (this.count > 0 && this.repeats[0] === 0) this.dropOldest();
    this.unacknowledged = this.newRanges = 0;
    return at - offset;
  }

  private dropOldest(): void {
    this.firsts.copyWithin(0, 1, this.count);
    this.lengths.copyWithin(0, 1, this.count);
    this.repeats.copyWithin(0, 1, this.count--);
  }
}
