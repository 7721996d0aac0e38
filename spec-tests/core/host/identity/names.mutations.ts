import type { Mutation } from '../../../support/mutations/mutation.js';
import { runNames } from './names-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a node with another service lacks this one',
    scenario: runNames,
    property: 'names: nothing passes',
    seed: 1,
    file: 'core/host/sync/service-names.ts',
    find: '!isOther(id)',
    replace: 'true',
  },
  {
    breaks: 'every node warns of a shared id',
    scenario: runNames,
    property: 'names: the status',
    seed: 1,
    file: 'core/host/sync/service-names.ts',
    find: 'otherId === id && other !== name',
    replace: 'false',
  },
];
