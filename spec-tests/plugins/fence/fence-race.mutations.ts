import type { Mutation } from '../../support/mutations/mutation.js';
import { runDiskSplit } from './disk-split-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a side that needs the quorum disk's votes waits for its verdict",
    scenario: runDiskSplit,
    property: 'fence: only the side that the quorum disk chooses',
    seed: 72,
    file: 'plugins/fence/power/executor.ts',
    find: "?.verdict === 'pending'",
    replace: '?.verdict === undefined && false',
  },
];
