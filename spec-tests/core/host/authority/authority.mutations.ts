import type { Mutation } from '../../../support/mutations/mutation.js';
import { runAuthority } from './authority-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'half of the voters need a tie-breaking vote',
    scenario: runAuthority,
    property: ['authority: no acknowledged', 'authority: a lock', 'authority: tokens', 'authority: AMF'],
    seed: 3,
    file: 'core/replication/durable/authority.ts',
    find: 'half.some(breaksTie) || ',
    replace: 'true || ',
  },
  {
    breaks: 'a vote that was interrupted may have gone to the other side',
    scenario: runAuthority,
    property: ['authority: no acknowledged', 'authority: a lock', 'authority: tokens', 'authority: AMF'],
    seed: 41,
    file: 'core/replication/durable/epoch-lease.ts',
    find: ' || device.votesSince > this.confirmedAt',
    replace: '',
  },
  {
    breaks: 'the losing side counts a quorum disk for some more cycles',
    scenario: runAuthority,
    property: ['authority: no acknowledged', 'authority: a lock', 'authority: tokens', 'authority: AMF'],
    seed: 3,
    file: 'plugins/cman/model/device.ts',
    find: 'this.ringAt + this.staleMs',
    replace: 'this.ringAt',
  },
  {
    breaks: 'only ffsplit withdraws its vote before the other side gets it',
    scenario: runAuthority,
    property: [
      'authority: no acknowledged',
      'authority: a lock',
      'authority: tokens',
      'authority: AMF',
      'authority: the services recover',
    ],
    seed: 34,
    file: 'core/services/votequorum/options.ts',
    find: "=== 'ffsplit'",
    replace: "!== ''",
  },
  {
    breaks: 'nodes that cannot be quorate get no authority',
    scenario: (seed) => runAuthority(seed, true),
    property: 'authority: quorate nodes',
    seed: 1,
    file: 'core/replication/durable/next-voters.ts',
    find: 'closing ?? ',
    replace: '',
  },
];
