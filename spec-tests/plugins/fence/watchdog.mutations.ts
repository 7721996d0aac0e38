import type { Mutation } from '../../support/mutations/mutation.js';
import { runWatchdog } from './watchdog-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the others wait for the reset',
    scenario: runWatchdog,
    property: 'fence: a node counts as fenced',
    seed: 1,
    file: 'plugins/fence/watchdog/watchdog-wait.ts',
    find: 'MARGIN * resetMs +',
    replace: '',
  },
  {
    breaks: 'a victim that is back on the ring stops feeding',
    scenario: runWatchdog,
    property: 'fence: every victim',
    seed: 2,
    file: 'plugins/fence/node/local-node.ts',
    find: 'this.isSettled && quorum.quorate && this.isListed',
    replace: 'this.isSettled && quorum.quorate',
  },
  {
    breaks: 'a graceful stop disarms',
    scenario: runWatchdog,
    property: 'fence: a watchdog resets no',
    seed: 2,
    file: 'plugins/fence/watchdog/watchdog.ts',
    find: 'this.armed.device.close();',
    replace: '',
  },
];
