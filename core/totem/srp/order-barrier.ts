import type { ReadBarrier } from '../../base/ring.js';
import type { Contact } from '../failure/contact.js';
import type { RingState } from './ring-state.js';
import { before } from './sequence.js';

/**
 * The share of the shortest timeout for which a rotation confirms the membership. The rest covers clock drift. The token of an idle ring
 * is held for a fifth of the timeout at most, so its last two visits fall within this time.
 */
const CONFIRMED_SHARE = 0.5;

/** Implements `ReadBarrier`. A member delivers a safe message only after this node's aru has covered it. */
export class OrderBarrier implements ReadBarrier {
  constructor(
    private readonly ring: RingState,
    private readonly contact: Contact,
  ) {}

  /** A member that has passed the token on waits for `consensus`, or for its lease grant to expire, before it fails a running node. */
  get isMembershipConfirmed(): boolean {
    const { phase, parameters, clock } = this.ring;
    const { leaseMs, tokenConfirmedAt } = this.contact;
    const timeoutMs = Math.min(parameters.tokenMs, parameters.consensusMs, leaseMs || Infinity);
    return phase === 'operational' && clock.now() - tokenConfirmedAt < CONFIRMED_SHARE * timeoutMs;
  }

  get isBehind(): boolean {
    const { highDelivered, aru } = this.ring.order;
    return before(highDelivered, aru);
  }

  afterReceived(listener: () => void): void {
    const { order } = this.ring;
    if (this.isBehind) order.barriers.push({ seq: order.aru, listener });
    else listener();
  }
}
