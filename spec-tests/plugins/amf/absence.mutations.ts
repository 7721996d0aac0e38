import type { Mutation } from '../../support/mutations/mutation.js';
import { runAbsence } from './absence-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a node that was left behind waits',
    scenario: runAbsence,
    property: 'amf absence: a node',
    seed: 1,
    file: 'plugins/amf/storage/storage.ts',
    find: ' && !this.store.isLeftBehind',
    replace: '',
  },
];
