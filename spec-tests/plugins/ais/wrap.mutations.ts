import type { Mutation } from '../../support/mutations/mutation.js';
import { runWraps } from './wrap-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a handle may make any number of calls (docs/reference/ais/common.md)',
    scenario: runWraps,
    property: 'counters: a message',
    seed: 1,
    file: 'plugins/msg/eras.ts',
    find: 'if (call <= sender.call) sender.era = ++this.highest;',
    replace: '',
  },
  {
    breaks: 'a handle may make any number of calls (docs/reference/ais/common.md)',
    scenario: runWraps,
    property: 'counters: a wrap',
    seed: 1,
    file: 'core/client/ais/library.ts',
    find: 'nextNumber(this[LAST_CALL], this.#calls,',
    replace: 'nextNumber(this[LAST_CALL], new Set(),',
  },
];
