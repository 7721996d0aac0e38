import type { Mutation } from '../../../support/mutations/mutation.js';
import { runPin } from './pin-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the client of a defined service stays too',
    scenario: runPin,
    property: 'clients: a client stays',
    seed: 1,
    file: 'core/client/session/session-client.ts',
    find: 'this.#parent?.isConnected',
    replace: 'this.#parent',
  },
  {
    breaks: 'a client outlasts a renaming',
    scenario: runPin,
    property: 'clients: a client recognizes',
    seed: 1,
    file: 'core/client/session/cluster-pin.ts',
    find: '...histories.map(String), ',
    replace: '',
  },
];
