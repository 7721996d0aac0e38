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

/** Gives satellites what their groups go through, each at its own pace: nothing is queued for one but what its socket has. */
export class OrderFeed {
  private readonly log: OrderLog<LoggedChunk>;
  /** Satellites get nothing: they are to find a better parent first. */
  isHeld = false;

  /** @param tail bytes of the order that are kept for satellites that come or are slow */
  constructor(
    tail: number,
    private readonly feed: Feed,
  ) {
    this.log = new OrderLog(tail);
  }

  /** Whether the order is known here at all. */
  get hasBegun(): boolean {
    return this.log.place !== undefined;
  }

  /** Whether a satellite can go on here that has everything up to a place. */
  knows(place: Place, satellite: number): boolean {
    return this.log.find(place, satellite) !== undefined;
  }

  add(chunk: OrderChunk): void {
    this.log.add(indexed(chunk));
  }

  passed(place: Place): void {
    this.log.passed(place);
  }

  /** The satellite says in which groups it is, and where. False: it cannot go on from there. */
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
    this.tell(session);
    // At once: without a place it could go on nowhere if this link were lost.
    this.sendPlace(session);
    return true;
  }

  /** Gives a satellite what it can take. False: what it lacks is not known here. */
  tell(session: Session, batches = new Batches(this.feed)): boolean {
    const { order } = session;
    if (order === undefined || this.isHeld) return true;
    while (session.keepsUp) {
      if (order.isLost) return false;
      if (!batches.sendNext(session, order)) return true;
    }
    return true;
  }

  /** A satellite that hears nothing of its groups for long has a fresh place nevertheless. */
  tellPlace(session: Session): void {
    if (session.stream.unsent === 0) this.sendPlace(session);
  }

  private sendPlace(session: Session): void {
    const place = this.isHeld ? undefined : session.order?.tellPlace();
    if (place !== undefined) session.sendBody(place);
  }
}
