import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runWideList } from './wide-list-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a node learns the members of a group that has become local',
    scenario: runWideList,
    property: 'W9',
    seed: 1,
    file: 'core/features/rings/wide/engine.ts',
    find: 'reform.start(0);',
    replace: 'reform.stop();',
  },
];
