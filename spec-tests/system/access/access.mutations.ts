import type { Mutation } from '../../support/mutations/mutation.js';
import { runAccess } from './access-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the change that the node has checked is the one that is applied',
    scenario: runAccess,
    property: 'access:',
    seed: 1,
    file: 'core/replication/sessions/granted-session.ts',
    find: 'if (kept !== undefined)',
    replace: 'if (false)',
  },
  {
    breaks: "an application cannot remove another's job",
    scenario: runAccess,
    property: 'access:',
    seed: 1,
    file: 'core/features/coordination/engine/rights.ts',
    find: 'id <= queues.revision ?',
    replace: 'true ?',
  },
];
