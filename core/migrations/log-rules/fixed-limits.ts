import type { LimitRules } from '../../features/coordination/budget/budget.js';
import { TOO_MANY_KEYS } from '../../features/coordination/protocol/idempotency-codes.js';
import { ClusterError } from '../../client/protocol/cluster-error.js';

/** The limits of 0.4.0 and 0.5.0: on keys with timers, on their values, and on the results of idempotency keys. */
export const FIXED_LIMITS = {
  size: 100_000,
  bytes: 256 * 2 ** 20,
  results: 100_000,
  resultBytes: 64 * 2 ** 20,
} as const;

const UNTIL_UPGRADE = 'which applies until all nodes have a release after 0.5.0: delete keys, or finish the upgrade';

/**
 * Those releases log a change first and refuse it when they apply it, so a replay has to refuse it too. The texts are theirs, because
 * the length of a kept error counts towards the limits.
 */
export const FIXED_RULES: LimitRules = {
  bounds: [
    { used: ({ size }) => size, limit: () => FIXED_LIMITS.size, text: () => `limit of 100,000 keys, ${UNTIL_UPGRADE}` },
    {
      used: ({ bytes }) => bytes,
      limit: () => FIXED_LIMITS.bytes,
      text: () => `limit of 256 MiB of values, ${UNTIL_UPGRADE}`,
    },
  ],
  chargesResults: false,
  keepsRefusals: true,
  mapRefusal(before, after) {
    const exceeds = (field: 'size' | 'bytes'): boolean => after[field] > Math.max(before[field], FIXED_LIMITS[field]);
    if (exceeds('size')) return 'the map has reached its limit of 100,000 keys: delete keys first';
    return exceeds('bytes') ? 'the values of the map would exceed its limit of 256 MiB: delete keys first' : undefined;
  },
  mapCeiling: FIXED_LIMITS,
  checkResults({ results, resultBytes }) {
    if (results < FIXED_LIMITS.results && resultBytes < FIXED_LIMITS.resultBytes) return;
    throw new ClusterError(
      TOO_MANY_KEYS,
      'the service keeps the results of 100,000 idempotency keys or 64 MiB, and takes no further key: wait until some expire, ' +
        'and lower system.http_idempotency_timeout for later ones',
    );
  },
};
