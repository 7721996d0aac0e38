import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runStandby } from './standby-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a deployment's thread stays current",
    scenario: runStandby,
    property: 'standby: no call waits',
    seed: 1,
    file: 'core/features/coordination/defined/runner.ts',
    find: ' || next.needsUpdate',
    replace: '',
  },
  {
    breaks: 'an update has the committed value',
    scenario: runStandby,
    property: 'standby: a thread has',
    seed: 3,
    file: 'core/features/coordination/defined/runner.ts',
    find: 'if (isInThread) this.dropBufferedValues();',
    replace: '',
  },
];
