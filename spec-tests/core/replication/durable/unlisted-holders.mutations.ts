import type { Mutation } from '../../../support/mutations/mutation.js';
import { runUnlistedHolders } from './unlisted-holders-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a node with an unused log waits for voters that are no longer listed',
    scenario: runUnlistedHolders,
    property: 'resize: a node that has missed',
    seed: 1,
    file: 'core/replication/durable/reused-hosts.ts',
    find: '[configured, ...voters.map(withWitness)]',
    replace: '[configured]',
  },
];
