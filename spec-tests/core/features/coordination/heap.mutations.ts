import type { Mutation } from '../../../support/mutations/mutation.js';
import { runHeap } from './heap-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'all services share the heap',
    scenario: runHeap,
    property: 'heap: the timers',
    seed: 1,
    file: 'core/features/coordination/budget/heap-pool.ts',
    find: 'other !== user',
    replace: 'false',
  },
];
