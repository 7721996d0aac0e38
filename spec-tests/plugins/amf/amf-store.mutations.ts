import type { Mutation } from '../../support/mutations/mutation.js';
import { runAmfStore } from './amf-store-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'an edit is void if another change came first',
    scenario: runAmfStore,
    property: 'amf store: a',
    seed: 7,
    file: 'plugins/amf/loader.ts',
    find: 'base !== definition.version',
    replace: 'client === undefined && base !== definition.version',
  },
  {
    breaks: 'a change is acknowledged when it is stored',
    scenario: runAmfStore,
    property: 'amf store: a',
    seed: 1,
    file: 'plugins/amf/storage/storage.ts',
    find: 'if (obstacle !== undefined) return done(obstacle);',
    replace: 'return done(obstacle);',
  },
  {
    breaks: 'an edited file wins at a start of all nodes',
    scenario: runAmfStore,
    property: 'amf store: a',
    seed: 1,
    file: 'plugins/amf/storage/storage.ts',
    find: 'return this.isAtStart && ',
    replace: 'return false && ',
  },
];
