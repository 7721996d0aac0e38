import type { Mutation } from '../../../support/mutations/mutation.js';
import { runDeadlines } from './deadline-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a delay runs while all nodes are down',
    scenario: runDeadlines,
    property: 'service time: no restart',
    seed: 3,
    file: 'core/replication/deadlines/outages.ts',
    find: 'Math.min(...lengths)',
    replace: '0',
  },
  {
    breaks: 'two wall clocks measure an outage',
    scenario: runDeadlines,
    property: 'service time: no deadline is early',
    seed: 5,
    file: 'core/replication/deadlines/outages.ts',
    find: 'WITNESSES = 2',
    replace: 'WITNESSES = 1',
  },
];
