import type { Mutation } from '../../support/mutations/mutation.js';
import { runAisQuorum } from './ais-quorum-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'calls wait without quorum',
    scenario: runAisQuorum,
    property: ['AIS quorum: no acknowledged', 'AIS quorum: no persistent', 'AIS quorum: an exclusive'],
    seed: 23,
    file: 'core/replication/quorum/service-quorum.ts',
    find: "?.get(SETTING) !== 'no'",
    replace: '=== null',
  },
  {
    breaks: 'a reply waits for a quorate ring',
    scenario: runAisQuorum,
    property: ['AIS quorum: no acknowledged', 'AIS quorum: no persistent'],
    seed: 23,
    file: 'core/replication/quorum/service-quorum.ts',
    find: 'this.engine.clients.hold();',
    replace: '',
  },
  {
    breaks: 'a node that was left out joins',
    scenario: runAisQuorum,
    property: 'AIS quorum: a node that',
    seed: 23,
    file: 'core/replication/transfer/ring-transfer.ts',
    find: '= mayRejoin ?',
    replace: '= false ?',
  },
  {
    breaks: 'a subscriber that has missed events is told',
    scenario: runAisQuorum,
    property: 'AIS quorum: a subscriber',
    seed: 23,
    file: 'plugins/evt/subscribers.ts',
    find: '!offered.knows(id)',
    replace: 'false',
  },
];
