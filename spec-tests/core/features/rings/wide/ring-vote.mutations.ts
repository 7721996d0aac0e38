import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runRingVote } from './ring-vote-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the vote needs the lease where two parts can be quorate',
    scenario: runRingVote,
    property: 'W8',
    seed: 5,
    file: 'core/features/rings/wide/vote.ts',
    find: 'isLeased && !this.leased.quorate',
    replace: 'false',
  },
];
