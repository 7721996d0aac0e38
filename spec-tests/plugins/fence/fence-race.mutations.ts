import type { Mutation } from '../../support/mutations/mutation.js';
import { runFenceRace } from './fence-race-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a side without a majority waits for the quorum disk's vote",
    scenario: runFenceRace,
    property: 'fence: exactly one side',
    seed: 42,
    file: 'plugins/fence/power/executor.ts',
    find: 'surplus <= 0 &&',
    replace: 'surplus <= -Infinity &&',
  },
];
