import type { Mutation } from '../../../support/mutations/mutation.js';
import { runToken } from './token-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the answer to a safe message leaves with the visit that delivers it',
    scenario: runToken,
    property: 'token: ',
    seed: 9,
    file: 'core/totem/srp/token-visit.ts',
    find: 'this.answers++',
    replace: 'this.answers = 0',
  },
  {
    breaks: 'the token goes no further than its only requester',
    scenario: runToken,
    property: 'token: ',
    seed: 1,
    file: 'core/totem/srp/token-demand.ts',
    find: 'mayRest && sent === 0',
    replace: 'false',
  },
  {
    breaks: 'a sole proposer collects the acknowledgements',
    scenario: runToken,
    property: 'token: ',
    seed: 2,
    file: 'core/replication/durable/epoch.ts',
    find: '!isRoutine || ',
    replace: 'true || ',
  },
];
