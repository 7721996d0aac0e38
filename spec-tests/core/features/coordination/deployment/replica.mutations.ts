import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runReplica } from './replica-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a hanging disk does not stop a founding',
    scenario: runReplica,
    property: 'replica: wherever the map',
    seed: 9,
    file: 'core/replication/durable/election.ts',
    find: ' && !mayFoundWithoutLoading(all)',
    replace: '',
  },
  {
    breaks: 'an unloaded engine is garbage collected',
    scenario: runReplica,
    property: 'replica: an unloaded engine',
    seed: 9,
    file: 'core/host/loading/plugin-instance.ts',
    find: 'if (end !== undefined) user.onEnd(end);',
    replace: '',
  },
];
