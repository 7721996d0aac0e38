import type { Mutation } from '../../support/mutations/mutation.js';
import { runCausal } from './causal-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a satellite's output follows its groups' messages",
    scenario: runCausal,
    property: 'causal order: what',
    seed: 2,
    file: 'core/features/satellites/engine/tunnel-order.ts',
    find: '!this.hasPending(satellite)',
    replace: 'true',
  },
];
