import type { MessageView } from '../../base/message-view.js';
import { nameText } from '../link/group-entries.js';
import { isNowhere } from '../../relay/place.js';
import { PLACE_BYTES, readPlace } from '../link/entries.js';
import type { Place } from '../../relay/place.js';
import { Batches } from './batches.js';
import type { Feed } from './feed.js';
import { OrderLog } from '../../relay/order-log.js';
import type { OrderChunk } from '../../relay/order-log.js';
import { OrderReader, indexed } from './order-reader.js';
import type { LoggedChunk } from './order-reader.js';
import type { Session } from './session.js';

/** Sends each satellite the entries of its groups at its own pace. Nothing is queued for a satellite beyond its socket buffer. */
export class OrderFeed {
  private readonly log: OrderLog<LoggedChunk>;
  /** Delivery is paused while satellites search for a quorate parent. */
  isHeld = false;

  /** @param tail bytes of the total order that are retained for slow or reconnecting satellites */
  constructor(
    tail: number,
    private readonly feed: Feed,
  ) {
    this.log = new OrderLog(tail);
  }

  get hasBegun(): boolean {
    return this.log.place !== undefined;
  }

  /** Whether a satellite that has everything up to `place` can resume here. */
  knows(place: Place, satellite: number): boolean {
    return this.log.find(place, satellite) !== undefined;
  }

  add(chunk: OrderChunk): void {
    this.log.add(indexed(chunk));
  }

  passed(place: Place): void {
    this.log.passed(place);
  }

  /** Handles a FOLLOW entry. Returns false if the satellite cannot resume from its position. */
  follow(session: Session, body: MessageView): boolean {
    const { log } = this;
    const asked = readPlace(body, 0);
    const groups = new Set<string>();
    for (let at = PLACE_BYTES; at < body.length; at += 1 + body.u8(at)) {
      groups.add(nameText(body.subarray(at + 1, body.u8(at))));
    }
    const place = isNowhere(asked) ? (log.place ?? asked) : asked;
    const next = isNowhere(asked) ? log.end : log.find(asked, session.link.nodeId);
    if (next === undefined) return false;
    session.order = new OrderReader(log, session.link.nodeId, next, place, groups);
    this.send(session);
    // Sent at once: without a position, the satellite could not resume anywhere if this link were lost.
    this.sendPlace(session);
    return true;
  }

  /** Sends as much as the satellite can take. Returns false if the log lacks entries that it needs. */
  send(session: Session, batches = new Batches(this.feed)): boolean {
    const { order } = session;
    if (order === undefined || this.isHeld) return true;
    while (session.keepsUp) {
      if (order.isLost) return false;
      if (!batches.sendNext(session, order)) return true;
    }
    return true;
  }

  /** Keeps a satellite's position current while its groups are idle. */
  sendPosition(session: Session): void {
    if (session.stream.unsent === 0) this.sendPlace(session);
  }

  private sendPlace(session: Session): void {
    const place = this.isHeld ? undefined : session.order?.positionUnit();
    if (place !== undefined) session.sendBody(place);
  }
}
