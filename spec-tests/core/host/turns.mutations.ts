import type { Mutation } from '../../support/mutations/mutation.js';
import { runTurns } from './turns-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a request waits for the last step',
    scenario: runTurns,
    property: 'turns:',
    seed: 1,
    file: 'core/host/turns/inbox.ts',
    find: '!this.isBehind && ',
    replace: '',
  },
  {
    breaks: 'messages take turns',
    scenario: runTurns,
    property: 'turns:',
    seed: 1,
    file: 'core/host/hosted-service.ts',
    find: 'if (inbox.timeSlice.isSpent())',
    replace: 'if (false)',
  },
  {
    breaks: 'a handler that has waited sees the ring of its message',
    scenario: runTurns,
    property: 'turns:',
    seed: 1,
    file: 'core/host/loading/service-gate.ts',
    find: 'return this.inbox?.view;',
    replace: 'return undefined;',
  },
  {
    breaks: 'delivered announcements make room for more',
    scenario: runTurns,
    property: 'turns:',
    seed: 2,
    file: 'core/replication/expiries.ts',
    find: 'this.checking.schedule()',
    replace: 'void 0',
  },
];
