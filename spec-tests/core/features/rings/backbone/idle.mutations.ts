import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runIdleRings } from './idle-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a member computes no findings while nothing changes',
    scenario: runIdleRings,
    property: 'D1',
    seed: 1,
    file: 'core/features/rings/backbone/discovery.ts',
    find: 'if (this.isSettled(now))',
    replace: 'if (false)',
  },
  {
    breaks: 'a member needs answers to its own probes',
    scenario: runIdleRings,
    property: 'D2',
    seed: 2,
    file: 'core/features/rings/backbone/member-watch.ts',
    find: 'Math.min(this.listedAt, this.answeredAt)',
    replace: 'this.listedAt',
  },
];
