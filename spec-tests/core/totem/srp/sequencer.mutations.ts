import type { Mutation } from '../../../support/mutations/mutation.js';
import { runSequencer } from './sequencer-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'nobody delivers an empty frame',
    scenario: runSequencer,
    property: 'sequencer: ',
    seed: 8,
    file: 'core/totem/srp/delivery.ts',
    find: ' && !isFiller',
    replace: '',
  },
  {
    breaks: 'the token renews leases within hold',
    scenario: runSequencer,
    property: 'sequencer: ',
    seed: 9,
    file: 'core/totem/srp/token-visit.ts',
    find: ', leftMs));',
    replace: '));',
  },
  {
    breaks: 'flow control limits a burst',
    scenario: runSequencer,
    property: 'sequencer: ',
    seed: 7,
    file: 'core/totem/srp/sequencer.ts',
    find: '!fitsWindow || ',
    replace: '',
  },
];
