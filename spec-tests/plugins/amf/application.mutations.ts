import type { Mutation } from '../../support/mutations/mutation.js';
import { runApplications } from './application-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'who is quorate again waits for the nodes that may have been meanwhile',
    scenario: runApplications,
    property: 'amf: work has one owner',
    seed: 3,
    file: 'plugins/amf/model/index.ts',
    find: 'if (isAwake) for',
    replace: 'if (false) for',
  },
];
