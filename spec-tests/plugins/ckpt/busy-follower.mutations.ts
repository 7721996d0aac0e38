import type { Mutation } from '../../support/mutations/mutation.js';
import { runBusyFollower } from './busy-follower-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a section that changes again stays before the mark',
    scenario: runBusyFollower,
    property: 'ckpt: a follower',
    seed: 1,
    file: 'plugins/ckpt/follower.ts',
    find: 'earlier?.position ?? ',
    replace: '',
  },
];
