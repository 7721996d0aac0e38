import type { Mutation } from '../../support/mutations/mutation.js';
import { runCheckpoints } from './ckpt-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a read follows its client's earlier writes",
    scenario: runCheckpoints,
    property: 'ckpt: the calls of one client',
    seed: 1,
    file: 'plugins/ckpt/read-routing.ts',
    find: ' || this.hasUnapplied(owner)',
    replace: '',
  },
  {
    breaks: 'a replica that may no longer be active does not read locally',
    scenario: runCheckpoints,
    property: 'ckpt: a read sees',
    seed: 3,
    file: 'plugins/ckpt/read-routing.ts',
    find: "writers === 'safe' && ",
    replace: '',
  },
  {
    breaks: 'a follower learns of an expiry',
    scenario: runCheckpoints,
    property: 'ckpt: a follower',
    seed: 1,
    file: 'plugins/ckpt/space.ts',
    find: 'deleted(checkpoint!, section.id);',
    replace: '',
  },
];
