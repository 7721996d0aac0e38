import type { Mutation } from '../../support/mutations/mutation.js';
import { runRestarts } from './restart-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'what nodes write that have lost their memory undoes nothing of who has it (docs/reference/ais/ckpt.md)',
    scenario: runRestarts,
    property: 'data',
    seed: 2,
    file: 'plugins/ckpt/merge.ts',
    find: '(a.since === b.since ? 0 : a.since - b.since) ||',
    replace: '',
  },
];
