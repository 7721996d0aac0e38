import type { Mutation } from '../../support/mutations/mutation.js';
import { runFlapping } from './flapping-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a node that has lost its lease twice waits',
    scenario: runFlapping,
    property: 'flapping',
    seed: 1,
    file: 'core/totem/failure/flap-damping.ts',
    find: 'FLAP_MS = 60_000',
    replace: 'FLAP_MS = 0',
  },
  {
    breaks: 'a node that is needed for commits joins',
    scenario: runFlapping,
    property: 'flapping',
    seed: 3,
    file: 'core/daemon/node/node.ts',
    find: ' || canCommit === false',
    replace: '',
  },
  {
    breaks: 'a waiting node starts no merge',
    scenario: runFlapping,
    property: 'flapping',
    seed: 1,
    file: 'core/totem/srp/ring-state.ts',
    find: 'if (this.isWaiting)',
    replace: 'if (false)',
  },
];
