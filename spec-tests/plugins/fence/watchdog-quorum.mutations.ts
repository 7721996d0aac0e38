import type { Mutation } from '../../support/mutations/mutation.js';
import { runWatchdogQuorum } from './watchdog-quorum-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the survivor outlasts the wait for its vote',
    scenario: runWatchdogQuorum,
    property: 'fence: a watchdog resets no',
    seed: 1,
    file: 'plugins/fence/watchdog/watchdog.ts',
    find: ' + delayMs + staleMs',
    replace: ' + staleMs',
  },
  {
    breaks: 'the vote of the winner may be stale',
    scenario: runWatchdogQuorum,
    property: 'fence: a node counts as fenced',
    seed: 2,
    file: 'plugins/fence/watchdog/watchdog.ts',
    find: 'seconds + staleMs',
    replace: 'seconds',
  },
  {
    breaks: 'known watchdogs outlast a restart',
    scenario: runWatchdogQuorum,
    property: 'fence: every victim',
    seed: 8,
    file: 'plugins/fence/watchdog/watchdog-peers.ts',
    find: 'text !== before',
    replace: 'false',
  },
];
