import { deliverInOrder } from './delivery.js';
import type { NewMessages } from './new-messages.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';

/** Milliseconds; in a long rotation nobody else is to wait longer for this node's programs. */
const LONGEST_STAY = 1;
/** So many times as long as it was away it may stay: most messages of such a program wait for no rotation then. */
const TIMES_AWAY = 8;

/**
 * Keeps the token for a moment where a program of this node answers at once to its messages: its next one leaves now, not a
 * rotation later. Messages do not wait, they leave as always. Nobody else suffers much: the token stays only while no other
 * member sends anything, and a millisecond at most.
 */
export class TokenStay {
  /** When the token left, or came if it did not stay. */
  private leftAt = 0;
  /** How long it was away then. */
  private away = 0;

  constructor(
    private readonly ring: RingState,
    private readonly newMessages: NewMessages,
  ) {}

  tokenCame(now: number): void {
    this.away = now - this.leftAt;
    this.leftAt = now;
  }

  /**
   * The messages of this visit have their numbers. Delivers them and sends what comes in answer, up to `allowed` frames. Returns how
   * many. A message may end this node or have the ring formed anew: then the token is not to be passed on.
   */
  sendAnswers(order: RingOrder, allowed: number): number {
    const { ring, newMessages } = this;
    const { answers, clock } = ring;
    if (answers === undefined || !ring.flow.isAlone || ring.queueInUse.length > 0 || !answers.expected()) return 0;
    const until = this.leftAt + Math.min(TIMES_AWAY * this.away, LONGEST_STAY);
    let sent = 0;
    for (let now = this.leftAt; now < until; now = this.leftAt = clock.now()) {
      deliverInOrder(ring, order);
      // Whoever is woken first has a processor first where nodes and programs share a few.
      answers.wake();
      if (ring.stopped) break;
      ring.transport.flush();
      // Who waits for a safe message does not answer yet.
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
