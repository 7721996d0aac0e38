import type { Mutation } from '../../support/mutations/mutation.js';
import { runCausalEpisode } from './causal-episodes.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a watch's changes precede a publication",
    scenario: runCausalEpisode,
    property: 'causal order: ',
    seed: 11,
    file: 'core/features/coordination/client/watch-order.ts',
    find: 'isAdmitted = false;',
    replace: '',
  },
  {
    breaks: 'the wait for an entry ends',
    scenario: runCausalEpisode,
    property: 'causal order: ',
    seed: 1,
    file: 'core/host/causal/waits.ts',
    find: '>= transitMs',
    replace: '>= Infinity',
  },
  {
    breaks: 'a log that lags delays no further message',
    scenario: runCausalEpisode,
    property: 'causal order: ',
    seed: 1,
    file: 'core/host/causal/causal-log.ts',
    find: "this.phase = 'lagging';",
    replace: '',
  },
  {
    breaks: 'a message stays in its configuration',
    scenario: runCausalEpisode,
    property: 'causal order: ',
    seed: 3,
    file: 'core/host/causal/causal-order.ts',
    find: 'this.held.deliverAll();',
    replace: '',
  },
];
