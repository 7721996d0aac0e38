/** The Ethernet, IPv4 and UDP headers of a packet, and the overhead of its encryption. */
const PACKET_OVERHEAD = 74;

/** A line with a rate and a drop-tail queue. All links from a node of `from` to one of `to` share it; nodes are positions. */
export class Bottleneck {
  packets = 0;
  /** Including those that are dropped. */
  bytes = 0;
  dropped = 0;
  private busyUntil = 0;

  constructor(
    readonly from: readonly number[],
    readonly to: readonly number[],
    public bitsPerSecond: number,
    private readonly queueMs: number,
  ) {}

  /** The time until a packet has passed the line; Infinity if the queue is full. */
  delayOf(bytes: number, now: number): number {
    this.packets++;
    this.bytes += bytes + PACKET_OVERHEAD;
    if (this.busyUntil - now > this.queueMs) {
      this.dropped++;
      return Infinity;
    }
    this.busyUntil = Math.max(this.busyUntil, now) + (8000 * (bytes + PACKET_OVERHEAD)) / this.bitsPerSecond;
    return this.busyUntil - now;
  }
}
