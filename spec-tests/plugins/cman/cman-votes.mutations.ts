import type { Mutation } from '../../support/mutations/mutation.js';
import { runVotes } from './cman-votes-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'votes change on all nodes of a ring, or on none',
    scenario: runVotes,
    property: 'cman: one side serves',
    seed: 23,
    file: 'plugins/cman/ring-link.ts',
    find: 'const SAFE = 1;',
    replace: 'const SAFE = 0;',
  },
];
