import type { Mutation } from '../../support/mutations/mutation.js';
import { runFills } from './fill-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'byte limits bound the memory (docs/reference/ais/common.md)',
    scenario: runFills,
    property: 'limits: the smallest',
    seed: 4,
    file: 'plugins/ckpt/checkpoint.ts',
    find: 'this.room.checkOverhead(overheadOf(wanted));',
    replace: '',
  },
  {
    breaks: 'all members refuse the same calls (docs/reference/ais/common.md)',
    scenario: runFills,
    property: 'limits: all members',
    seed: 3,
    file: 'plugins/msg/engine.ts',
    find: 'this.state.countOverhead();',
    replace: '',
  },
];
