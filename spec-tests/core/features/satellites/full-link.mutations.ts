import type { Mutation } from '../../../support/mutations/mutation.js';
import { runFullLink } from './full-link-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the parent gives a full link no more responses',
    scenario: runFullLink,
    property: 'a full link',
    seed: 1,
    file: 'core/features/satellites/server/server.ts',
    find: ' || link.stream.unsent > TUNNEL_WINDOW / 2',
    replace: '',
  },
];
