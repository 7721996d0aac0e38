import type { RingId } from '../../base/ring.js';
import type { Synchronous } from '../../base/synchronous.js';

/**
 * A service's part in synchronization: after each membership change every service of the ring, in order of its id, makes
 * its state the same on all members again. Barriers keep the members in step.
 */
export interface SyncParticipant {
  /** The service id, 0 to 63: the order of the phases, and what nodes agree on in the service list exchange. */
  readonly id: number;
  readonly name: string;
  /** A new ring was formed. `transitional` lists the members that come from the same previous ring as this node. */
  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): Synchronous;
  /** Multicasts this node's state. Return false if there is more to send, to be called again after the next token. */
  syncProcess(): boolean;
  /** The state of every member has been delivered and can be used. */
  syncActivate(): Synchronous;
  /** The membership changed before activation: discard what was collected. syncInit follows. */
  syncAbort(): Synchronous;
}
