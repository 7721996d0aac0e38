import type { Mutation } from '../../support/mutations/mutation.js';
import { runCopies } from './copies-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a copy in memory stays stopped on a new ring',
    scenario: runCopies,
    property: 'copies: a copy without',
    seed: 1,
    file: 'core/replication/comparison/diverged-members.ts',
    find: 'obstacle !== undefined || !divergence.takes',
    replace: 'false',
  },
  {
    breaks: 'a diverged copy reaches no other member',
    scenario: runCopies,
    property: ['copies: the majority', 'copies: after a repair'],
    seed: 1,
    file: 'core/replication/state-transfer.ts',
    find: 'this.source.copies.divergence !== undefined',
    replace: 'false',
  },
];
