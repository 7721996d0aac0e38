import type { Mutation } from '../../../support/mutations/mutation.js';
import { runLossyNode } from './lossy-node-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the node waits for a full-size frame',
    scenario: runLossyNode,
    property: 'lossy node: ',
    seed: 1,
    file: 'core/totem/srp/excluded-nodes.ts',
    find: 'this.excludeAll();',
    replace: ';',
  },
];
