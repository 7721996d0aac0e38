import type { Mutation } from '../../support/mutations/mutation.js';
import { runStaleWriter } from './stale-writer-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a process that has lost a lock writes nothing',
    scenario: runStaleWriter,
    property: 'AIS handles: a former holder',
    seed: 7,
    file: 'core/replication/quorum/stale-clients.ts',
    find: 'client.pid === pid',
    replace: 'false',
  },
  {
    breaks: 'handles outlast an outage in which nobody served',
    scenario: runStaleWriter,
    property: 'AIS handles: the other',
    seed: 3,
    file: 'core/replication/quorum/stale-clients.ts',
    find: 'this.hasMissedRing &&',
    replace: '',
  },
];
