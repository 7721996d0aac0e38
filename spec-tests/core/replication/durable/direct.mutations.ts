import type { Mutation } from '../../../support/mutations/mutation.js';
import { runDirect } from './direct-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a leader stops before it ends its term',
    scenario: runDirect,
    property: 'durable: ',
    seed: 1,
    file: 'core/replication/durable/direct/direct-path.ts',
    find: ' && !this.isEnding;',
    replace: ';',
  },
  {
    breaks: 'an entry is appended once',
    scenario: runDirect,
    property: 'durable: ',
    seed: 1,
    file: 'core/replication/durable/direct/log-order.ts',
    find: '((number - last) | 0) <= 0',
    replace: 'false',
  },
  {
    breaks: 'missing entries are sent again in each term',
    scenario: runDirect,
    property: 'durable: ',
    seed: 1,
    file: 'core/replication/durable/direct/forwarder.ts',
    find: 'this.forwarded = 0;',
    replace: '',
  },
  {
    breaks: 'a lost question is repeated',
    scenario: runDirect,
    property: 'durable: ',
    seed: 1,
    file: 'core/replication/durable/direct/read-index.ts',
    find: '() => this.repeat()',
    replace: '() => undefined',
  },
];
