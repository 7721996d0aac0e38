import type { Mutation } from '../../support/mutations/mutation.js';
import { runLoneStart } from './lone-start-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the state of the running peer wins a merge',
    scenario: runLoneStart,
    property: 'fence: the work of that peer',
    seed: 1,
    file: 'core/replication/branch-order.ts',
    find: 'recency(b) - recency(a) ||',
    replace: 'birth(b) - birth(a) ||',
  },
];
