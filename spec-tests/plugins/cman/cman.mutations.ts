import type { Mutation } from '../../support/mutations/mutation.js';
import { runCman } from './cman-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'quorum is won when the services are synchronized',
    scenario: runCman,
    property: 'cman: winning waits',
    seed: 1,
    file: 'plugins/cman/model/membership.ts',
    find: 'if (!this.synchronizing) this.publish();',
    replace: 'if (this.quorum > 0) this.publish();',
  },
  {
    breaks: 'quorum is a majority of the expected votes',
    scenario: runCman,
    property: ['cman: a majority serves, and nobody else', 'cman: who is cut off gives up'],
    seed: 1,
    file: 'plugins/cman/model/quorum.ts',
    find: 'Math.floor((highestExpected + 2) / 2)',
    replace: '0',
  },
  {
    breaks: 'a quorum device is lost when its program ends',
    scenario: runCman,
    property: 'cman: a device ends with its program',
    seed: 1,
    file: 'plugins/cman/engine.ts',
    find: 'this.membership.device?.gone(program);',
    replace: '',
  },
];
