import type { Mutation } from '../../support/mutations/mutation.js';
import { runTrials } from './trial-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a change that fails is rolled back',
    scenario: runTrials,
    property: ['amf trial: a', 'amf trial: only'],
    seed: 1,
    file: 'plugins/amf/trials.ts',
    find: 'text: next, verdict',
    replace: 'text, verdict',
  },
  {
    breaks: 'a trial stops nothing that it finds',
    scenario: runTrials,
    property: ['amf trial: a', 'amf trial: only'],
    seed: 4,
    file: 'plugins/amf/node/agent-resource.ts',
    find: 'this.mustSpare(result)',
    replace: 'false',
  },
];
