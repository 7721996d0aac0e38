/** The measured calls, and the minimum cost of any service with the same guarantees (core/totem/performance.md). */
export const MIN_COSTS = {
  'queue message': { requests: 2, ringMessages: 2 },
  'checkpoint write': { requests: 1, ringMessages: 1 },
  'checkpoint read': { requests: 1, ringMessages: 0 },
  event: { requests: 1, ringMessages: 1 },
  'lock and unlock': { requests: 2, ringMessages: 2 },
} as const;

export type Call = keyof typeof MIN_COSTS;
export const CALLS = Object.keys(MIN_COSTS) as Call[];
