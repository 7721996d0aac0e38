import type { Mutation } from '../../support/mutations/mutation.js';
import { runHandover } from './handover-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a planned stop switches over and terminates',
    scenario: runHandover,
    property: 'handover: a node releases',
    seed: 1,
    file: 'plugins/amf/node/handover.ts',
    find: 'groups.length === 0',
    replace: 'true',
  },
  {
    breaks: 'dependents stop before their sponsors',
    scenario: runHandover,
    property: 'handover: dependents',
    seed: 1,
    file: 'plugins/amf/model/group-plan.ts',
    find: 'hasDependents || ',
    replace: '',
  },
  {
    breaks: 'a drain ends when the work runs elsewhere',
    scenario: runHandover,
    property: 'handover: after a yes',
    seed: 1,
    file: 'plugins/amf/node/handover.ts',
    find: '< required.get(name)!',
    replace: '< 0',
  },
];
