import type { Durability } from '../../../../core/host/contract/durability.js';
import { NO_LEADER } from '../../../../core/replication/durable/direct/leader-choice.js';
import type { Replica } from '../../../../core/replication/durable/replica.js';

/** The node chooses no leader in its present epoch, so the ring orders the entries, as in a flood or beside Corosync. */
export function keepRingOrder(durability: Durability): void {
  const { direct } = durability as Replica<unknown>;
  if (direct !== undefined) direct.choice.successorOf = () => NO_LEADER;
}
