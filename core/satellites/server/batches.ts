import type { Feed, Sealed } from './feed.js';
import type { OrderReader, Reading } from './order-reader.js';
import type { Session } from './session.js';

/** Less is sealed for each satellite sooner than it could be told how to read the feed. */
const SEALED_ONCE_BYTES = 2048;
/** Satellites that catch up are each at a place of its own: not all that they read is kept. */
const KEPT_MOST = 256;

/** Of one round of writes: satellites at the same place and in the same groups get the same bytes, which are made and sealed once. */
export class Batches {
  private readonly byStart = new Map<string, { readonly reading: Reading; sealed?: Sealed }>();

  constructor(private readonly feed: Feed) {}

  /** Sends a satellite its next unit. False: there is nothing for it. */
  sendNext(session: Session, order: OrderReader): boolean {
    if (order.isAtEnd) return false;
    const { start } = order;
    const { nodeId } = session.link;
    const batch = this.byStart.get(start);
    if (batch === undefined || batch.reading.named.has(nodeId)) {
      const reading = order.read();
      if (!reading.named.has(nodeId) && this.byStart.size < KEPT_MOST) this.byStart.set(start, { reading });
      session.send(reading);
      return reading.bodies.length > 0;
    }
    const { reading } = batch;
    const { bodies } = reading;
    order.skip(reading);
    if (bodies.length === 0) return false;
    if (bodies[0]!.length < SEALED_ONCE_BYTES) session.send(reading);
    else this.feed.tellBatch(session, (batch.sealed ??= this.feed.sealBatch(bodies)));
    return true;
  }
}
