import type { Mutation } from '../../../support/mutations/mutation.js';
import { runStops } from './stops-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the last holder stores its state',
    scenario: runStops,
    property: 'planned stops: no acknowledged',
    seed: 1,
    file: 'core/replication/stored/stored-state.ts',
    find: 'else if (mustStore)',
    replace: 'else if (false)',
  },
];
