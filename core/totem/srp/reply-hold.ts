import { deliverInOrder } from './delivery.js';
import type { NewMessages } from './new-messages.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';

/** Bounds the delay that this node's clients cause other members in a long rotation. */
const MAX_HOLD_MS = 1;
/** The hold may last this multiple of the token's absence, so that most messages of such a client wait for no rotation. */
const HOLD_FACTOR = 8;

/**
 * Holds the token briefly when a local client replies at once to its messages, so that the reply is sent in this visit and not a
 * rotation later. Messages are sent without delay as always. The cost to other members is small: the token is held only while none of
 * them sends, and for at most a millisecond.
 */
export class ReplyHold {
  /** The time at which the token left or, if it was not held, arrived. */
  private leftAt = 0;
  /** The time for which the token was away before this visit. */
  private away = 0;

  constructor(
    private readonly ring: RingState,
    private readonly newMessages: NewMessages,
  ) {}

  tokenArrived(now: number): void {
    this.away = now - this.leftAt;
    this.leftAt = now;
  }

  /**
   * Delivers the messages sent in this visit and sends up to `allowed` frames of replies. Returns their count. A delivered message may
   * stop this node or re-form the ring; the caller must then not forward the token.
   */
  sendReplies(order: RingOrder, allowed: number): number {
    const { ring, newMessages } = this;
    const { answers, clock } = ring;
    if (answers === undefined || !ring.flow.isAlone || ring.queueInUse.length > 0 || !answers.expected()) return 0;
    const until = this.leftAt + Math.min(HOLD_FACTOR * this.away, MAX_HOLD_MS);
    let sent = 0;
    for (let now = this.leftAt; now < until; now = this.leftAt = clock.now()) {
      deliverInOrder(ring, order);
      // Where nodes and clients share a few CPUs, the process that is woken first runs first.
      answers.wake();
      if (ring.stopped) break;
      ring.transport.flush();
      // A client that waits for a safe message cannot reply yet.
      if (ring.discardTokens || order.highDelivered !== order.highSeq || !answers.within(until - now)) break;
      if (ring.stopped || ring.discardTokens) break;
      ring.listener.tokenReceived();
      const more = newMessages.number(order, allowed - sent);
      if (more === 0) break;
      order.advanceAru();
      sent += more;
    }
    return sent;
  }
}
