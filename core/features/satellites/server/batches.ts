import { lengthOf } from '../../../base/bytes.js';
import type { Feed, EncryptedFrames } from './feed.js';
import type { OrderReader, Reading } from './order-reader.js';
import type { SatelliteLink } from './satellite-link.js';

/** Smaller units are cheaper to encrypt per satellite than to announce on the feed. */
const MIN_SHARED_BYTES = 2048;
/** Satellites that catch up are each at a different position, so the cache is bounded. */
const MAX_CACHED = 256;

/** Cache for one round of writes. Satellites with the same position and groups get the same bytes, built and encrypted once. */
export class Batches {
  private readonly byStart = new Map<string, { readonly reading: Reading; encrypted?: EncryptedFrames }>();

  constructor(private readonly feed: Feed) {}

  /** Sends a satellite its next unit. Returns false if there is none. */
  sendNext(link: SatelliteLink, order: OrderReader): boolean {
    if (order.isAtEnd) return false;
    const { start } = order;
    const { nodeId } = link.id;
    const batch = this.byStart.get(start);
    if (batch === undefined || batch.reading.named.has(nodeId)) {
      const reading = order.read();
      if (!reading.named.has(nodeId) && this.byStart.size < MAX_CACHED) this.byStart.set(start, { reading });
      link.groupBytes += lengthOf(reading.bodies);
      link.send(reading);
      return reading.bodies.length > 0;
    }
    const { reading } = batch;
    const { bodies } = reading;
    order.skip(reading);
    if (bodies.length === 0) return false;
    link.groupBytes += lengthOf(bodies);
    if (bodies[0]!.length < MIN_SHARED_BYTES) link.send(reading);
    else this.feed.sendBatch(link, (batch.encrypted ??= this.feed.encrypt(bodies, true)));
    return true;
  }
}
