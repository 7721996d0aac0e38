import type { Mutation } from '../../../support/mutations/mutation.js';
import { runBudget } from './budget-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a key's timer counts",
    scenario: runBudget,
    property: 'budget: a state grows to the lowest setting, and no further',
    seed: 2,
    file: 'core/features/coordination/engine/map/transaction.ts',
    find: 'ttlMs > 0, session',
    replace: 'ttlMs < 0, session',
  },
  {
    breaks: "a grant cannot use up another's room",
    scenario: runBudget,
    property: "budget: reads and other grants do not take a grant's room",
    seed: 1,
    file: 'core/features/coordination/idempotency/room.ts',
    find: 'keys.keptBytesOf(owner)',
    replace: 'keys.keptBytes',
  },
  {
    breaks: 'a change that has found the map full can be repeated',
    scenario: runBudget,
    property: 'budget: a refused change succeeds when there is room',
    seed: 2,
    file: 'core/features/coordination/idempotency/map-part.ts',
    find: '!limitRulesOf(budget).keepsRefusals',
    replace: 'limitRulesOf(budget).keepsRefusals',
  },
];
