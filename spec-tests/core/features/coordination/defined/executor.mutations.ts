import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runExecutor } from './executor-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a member that returns leaves the executor alone',
    scenario: runExecutor,
    property: 'executor: long work',
    seed: 4,
    file: 'core/features/coordination/defined/state.ts',
    find: 'author && !isForDigest',
    replace: 'false',
  },
  {
    breaks: 'a member with a near quorum runs the handlers',
    scenario: runExecutor,
    property: 'executor: a call waits',
    seed: 1,
    file: 'core/features/coordination/defined/executor-choice.ts',
    find: 'this.successor = leader;',
    replace: ';',
  },
];
