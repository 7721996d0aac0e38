import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('budget', 'core/features/coordination', 'budget', ['budget:']);
const ofHeap = mutationsOf('budget', 'core/features/coordination/budget', 'heap', ['heap: the timers']);

/** Bugs in the budgets of the map and of defined services. */
export const budgetMutations = [
  mutation(
    'takes-the-highest-setting',
    'the lowest setting applies',
    'budget/agreed-budget.ts',
    'Math.min(...announced.map(({ bytes })',
    'Math.max(...announced.map(({ bytes })',
  ),
  mutation(
    'ignores-a-new-timer',
    "a key's timer counts",
    'engine/map/transaction.ts',
    'ttlMs > 0, session',
    'ttlMs < 0, session',
  ),
  ofHeap('ignores-other-services', 'all services share the heap', 'heap-pool.ts', 'other !== user', 'false'),
  ofHeap('gives-the-free-heap-to-each', 'uncommitted timers count too', 'budget.ts', ' - shared.withheld', ''),
  mutation(
    'keeps-reads',
    'a read keeps no result',
    'defined/interpreter.ts',
    'if (own(this.code.reads, invocation.name) !== undefined) {',
    'if (own(this.code.reads, invocation.name) === null) {',
  ),
  mutation(
    'counts-all-grants-together',
    "a grant cannot use up another's room",
    'idempotency/room.ts',
    'keys.keptBytesOf(owner)',
    'keys.keptBytes',
  ),
  mutation(
    'keeps-the-refusal',
    'a change that has found the map full can be repeated',
    'idempotency/map-part.ts',
    '!limitRulesOf(budget).keepsRefusals',
    'limitRulesOf(budget).keepsRefusals',
  ),
];
