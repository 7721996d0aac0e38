import type { Mutation } from '../../../support/mutations/mutation.js';
import { runHops } from './durable-hops-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a read asks the voters from the first term on',
    scenario: runHops,
    property: 'hops: ',
    seed: 3,
    file: 'core/replication/durable/epoch.ts',
    find: 'direct.term > 0',
    replace: 'false',
  },
];
