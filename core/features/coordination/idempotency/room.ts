import { ClusterError } from '../../../client/protocol/cluster-error.js';
import {
  NEARLY_FULL,
  ON_ANY_HEAP,
  StateFull,
  TIMER_BYTES,
  fullnessOf,
  limitRulesOf,
  usedBytes,
  type Budget,
  type Growth,
} from '../budget/budget.js';
import { TOO_MANY_KEYS } from '../protocol/idempotency-codes.js';
import type { Layer } from '../store/layer.js';

/** A grant's results may take this part of the budget whatever the others do. */
const RESERVED_SHARE = 1 / 64;
/** From this share on, the results of changes that free room need none. Below it, they would take the room of other grants. */
const FULL = 0.95;
const REMEDY = 'wait until some expire, and lower system.http_idempotency_timeout for later ones';

/** A grant's results must leave as much room free as they take, so the grant that has the most is always refused first. */
export function checkRoom(keys: Layer, budget: Budget, { before, after }: Growth, owner: number, cost: number): void {
  const own = keys.keptBytesOf(owner) + cost;
  // A client that sends a key with each request has to be able to empty a full state.
  const isEmptying = usedBytes(after) < usedBytes(before) && fullnessOf(budget, before).share >= FULL;
  const ofOthers = (keys.keptBytes + cost - own) / budget.bytes;
  const reserved = Math.max(RESERVED_SHARE, isEmptying ? (1 - ofOthers) / 2 : 0);
  const fits = (limit: number, used: number, ofAllGrants: number): boolean =>
    own <= limit - used - cost || (own <= reserved * limit && ofAllGrants < limit);
  const { shared } = budget;
  const heapBytes = Math.min(
    keys.results < ON_ANY_HEAP ? Infinity : budget.heapBytes,
    shared === undefined ? Infinity : Math.max(shared.reserved, shared.bytes - shared.others),
  );
  const fitsHeap = fits(heapBytes, after.heapBytes, keys.results * TIMER_BYTES);
  if (fitsHeap && (!limitRulesOf(budget).chargesResults || fits(budget.bytes, usedBytes(after), keys.keptBytes)))
    return;
  const { share, limit } = fullnessOf(budget, after);
  if (share >= NEARLY_FULL)
    throw new StateFull(
      `the service is too full for the result of an idempotency key, and has nearly reached its ${limit}`,
    );
  const text = "the results of this grant's idempotency keys take half of the service's free room";
  const setting = fitsHeap ? budget.setting : '--max-old-space-size in NODE_OPTIONS';
  throw new ClusterError(TOO_MANY_KEYS, `${text}: raise ${setting}, or ${REMEDY}`);
}
