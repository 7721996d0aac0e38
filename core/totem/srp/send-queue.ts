/** Filled frames that wait for the token, as frame numbers in a ring buffer, so that nothing is allocated per message. */
export class SendQueue {
  private frame: Int32Array;
  private bytes: Int32Array;
  private head = 0;
  private count = 0;
  /** The frames that have left, less those put in front. A frame that is pushed now leaves at `dequeued + length`. */
  dequeued = 0;

  /** `capacity` limits the packing layer; `append` and `unshift` may exceed it temporarily. */
  constructor(private readonly capacity: number) {
    this.frame = new Int32Array(capacity);
    this.bytes = new Int32Array(capacity);
  }

  get length(): number {
    return this.count;
  }

  get available(): number {
    return Math.max(0, this.capacity - this.count);
  }

  push(frame: number, bytes: number): void {
    if (this.count === this.frame.length) this.grow();
    const i = (this.head + this.count) % this.frame.length;
    this.frame[i] = frame;
    this.bytes[i] = bytes;
    this.count++;
  }

  /** Puts a frame in front of all others. */
  unshift(frame: number, bytes: number): void {
    if (this.count === this.frame.length) this.grow();
    this.head = (this.head + this.frame.length - 1) % this.frame.length;
    this.frame[this.head] = frame;
    this.bytes[this.head] = bytes;
    this.dequeued--;
    this.count++;
  }

  /** Bytes of the first frame: its MCAST header and payload. */
  get firstBytes(): number {
    return this.bytes[this.head]!;
  }

  /** Removes and returns the first frame. The queue must not be empty. */
  shift(): number {
    const frame = this.frame[this.head]!;
    this.head = (this.head + 1) % this.frame.length;
    this.count--;
    this.dequeued++;
    return frame;
  }

  /** Moves all frames of another queue to the end of this one. */
  append(other: SendQueue): void {
    while (other.count > 0) {
      const bytes = other.firstBytes;
      this.push(other.shift(), bytes);
    }
  }

  private grow(): void {
    const length = this.frame.length;
    this.frame = unrolled(this.frame, this.head, new Int32Array(2 * length));
    this.bytes = unrolled(this.bytes, this.head, new Int32Array(2 * length));
    this.head = 0;
  }
}

function unrolled(ring: Int32Array, head: number, into: Int32Array): Int32Array {
  into.set(ring.subarray(head));
  into.set(ring.subarray(0, head), ring.length - head);
  return into;
}
