import { Fifo } from '../../../base/fifo.js';
import { TUNNEL_WINDOW, weightOf, type TunnelEntry } from '../link/tunnel-entries.js';

/** The weight that a stream may send in one turn, or one longer entry. */
const TURN_WEIGHT = 64 << 10;

/** The entries that wait for one satellite's link. The streams take turns, so that a program waits mainly for its own data. */
export class TunnelQueue {
  /** The streams that have entries, in the order of their turns. */
  readonly streams = new Map<number, { readonly entries: Fifo<TunnelEntry>; weight: number }>();
  private inFlight = 0;

  constructor(
    private readonly write: (entry: TunnelEntry) => void,
    /** The weight that waits for all links of this node. */
    private readonly total: { weight: number },
  ) {}

  /** Whether the stream's requests have to wait. */
  isFull(stream: number): boolean {
    return (this.streams.get(stream)?.weight ?? 0) >= TUNNEL_WINDOW;
  }

  add(entry: TunnelEntry): void {
    if (this.inFlight < TUNNEL_WINDOW) return this.sendNow(entry);
    let queue = this.streams.get(entry.stream);
    if (queue === undefined) this.streams.set(entry.stream, (queue = { entries: new Fifo(), weight: 0 }));
    queue.entries.push(entry);
    queue.weight += weightOf(entry);
    this.total.weight += weightOf(entry);
  }

  /** Sends ahead of all entries that wait. */
  sendNow(entry: TunnelEntry): void {
    this.inFlight += weightOf(entry);
    this.write(entry);
  }

  /** The link has sent this weight. Returns the streams that have had a turn. */
  sent(weight: number): Set<number> {
    const served = new Set<number>();
    this.inFlight -= weight;
    for (const [stream, queue] of this.streams) {
      if (this.inFlight >= TUNNEL_WINDOW) break;
      for (const left = Math.max(0, queue.weight - TURN_WEIGHT); queue.weight > left;) {
        const entry = queue.entries.shift()!;
        queue.weight -= weightOf(entry);
        this.total.weight -= weightOf(entry);
        this.sendNow(entry);
      }
      served.add(stream);
      this.streams.delete(stream);
      if (queue.weight > 0) this.streams.set(stream, queue);
    }
    return served;
  }

  discard(stream: number): void {
    this.total.weight -= this.streams.get(stream)?.weight ?? 0;
    this.streams.delete(stream);
  }
}
