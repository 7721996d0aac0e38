import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runBundle } from './bundle-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'names stay',
    scenario: runBundle,
    property: 'bundle:',
    seed: 1,
    file: 'core/features/coordination/cli/bundle.ts',
    find: 'keepNames: true',
    replace: 'keepNames: false',
  },
];
