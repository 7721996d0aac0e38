import type { Mutation } from '../../../support/mutations/mutation.js';
import { runMap } from './map-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a conditional write takes effect only at the given revision',
    scenario: runMap,
    property: 'durable map: linearizable',
    seed: 1,
    file: 'core/features/coordination/engine/map/transaction.ts',
    find: 'ifRevision !== (old?.revision ?? 0)',
    replace: 'ifRevision > (old?.revision ?? 0)',
  },
  {
    breaks: 'a watch has every change',
    scenario: runMap,
    property: 'durable map: ',
    seed: 1,
    file: 'core/features/coordination/engine/map/reads.ts',
    find: 'this.changesAfter(poll, poll.after);\n    if',
    replace: 'this.changesAfter(poll, this.host.revision);\n    if',
  },
];
