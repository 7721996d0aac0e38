import type { Mutation } from '../../support/mutations/mutation.js';
import { runMsgReaders } from './msg-reader-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a reader's death loses no message (docs/reference/ais/msg.md)",
    scenario: runMsgReaders,
    property: 'msg: each',
    seed: 1,
    file: 'plugins/msg/space.ts',
    find: '  queue.holdAll();',
    replace: '',
  },
];
