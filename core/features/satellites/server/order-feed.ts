import type { MessageView } from '../../../base/message-view.js';
import { nameText } from '../link/group-entries.js';
import { isNowhere } from '../../../replication/order-log/place.js';
import { PLACE_BYTES, readPlace } from '../link/entries.js';
import { Batches } from './batches.js';
import type { Feed } from './feed.js';
import { OrderLog } from '../../../replication/order-log/order-log.js';
import { OrderReader, type LoggedChunk } from './order-reader.js';
import type { SatelliteLink } from './satellite-link.js';

/** Sends each satellite the entries of its groups at its own pace. Nothing is queued for a satellite beyond its socket buffer. */
export class OrderFeed {
  readonly log: OrderLog<LoggedChunk>;
  /** Delivery is paused while satellites search for a quorate parent. */
  isHeld = false;

  /** @param tail bytes of the total order that are retained for slow or reconnecting satellites */
  constructor(
    tail: number,
    private readonly feed: Feed,
  ) {
    this.log = new OrderLog(tail);
  }

  /** Handles a FOLLOW entry. Returns false if the satellite cannot resume from its position. */
  follow(link: SatelliteLink, body: MessageView): boolean {
    const { log } = this;
    const asked = readPlace(body, 0);
    const groups = new Set<string>();
    for (let at = PLACE_BYTES; at < body.length; at += 1 + body.u8(at)) {
      groups.add(nameText(body.subarray(at + 1, body.u8(at))));
    }
    const place = isNowhere(asked) ? (log.place ?? asked) : asked;
    const next = isNowhere(asked) ? log.end : log.find(asked, link.id.nodeId);
    if (next === undefined) return false;
    link.order = new OrderReader(log, link.id.nodeId, next, place, groups);
    this.send(link);
    // Sent at once: without a position, the satellite could not resume anywhere if this link were lost.
    this.sendPlace(link);
    return true;
  }

  /** Sends as much as the satellite can take. Returns false if the log lacks entries that it needs. */
  send(link: SatelliteLink, batches = new Batches(this.feed)): boolean {
    const { order } = link;
    if (order === undefined || this.isHeld) return true;
    while (link.keepsUp) {
      if (order.isLost) return false;
      if (!batches.sendNext(link, order)) return true;
    }
    return true;
  }

  /** Keeps a satellite's position current while its groups are idle. */
  sendPlace(link: SatelliteLink): void {
    const place = this.isHeld ? undefined : link.order?.positionUnit();
    if (place !== undefined) link.sendBody(place);
  }
}
