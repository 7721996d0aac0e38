import type { Mutation } from '../../support/mutations/mutation.js';
import { runServices } from './service-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a service is told that its synchronization was interrupted',
    scenario: runServices,
    property: ['cpg', 'synchronization', '3.1'],
    seed: 11,
    file: 'core/host/sync/sync-engine.ts',
    find: 'for (const phase of unfinished) phase.participant?.syncAbort();',
    replace: 'void unfinished;',
  },
  {
    breaks: "a group's members are in the order of node and process ids everywhere",
    scenario: runServices,
    property: ['cpg', 'synchronization', '3.1'],
    seed: 1,
    file: 'core/services/cpg/processes.ts',
    find: 'if (greater) high = middle;',
    replace: 'if (!greater) high = middle;',
  },
  {
    breaks: 'a process that ends leaves its group everywhere',
    scenario: runServices,
    property: ['cpg', 'synchronization', '3.1'],
    seed: 1,
    file: 'core/services/cpg/engine.ts',
    find: "if (group && state !== 'leave started') {",
    replace: "if (group && state === 'leave started') {",
  },
];
