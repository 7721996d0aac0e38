import type { Mutation } from '../../../support/mutations/mutation.js';
import { runSoleWriter } from './sole-writer-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a sole writer's commit waits for its next entry",
    scenario: runSoleWriter,
    property: 'sole writer: ',
    seed: 1,
    file: 'core/replication/durable/direct/commits.ts',
    find: 'STREAK = 8;',
    replace: 'STREAK = Infinity;',
  },
];
