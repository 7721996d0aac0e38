import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runDeployment } from './deployment-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a state never goes back',
    scenario: runDeployment,
    property: 'deployment: a refused bundle',
    seed: 1,
    file: 'core/features/coordination/deployment/loader.ts',
    find: 'version >= needed',
    replace: 'true',
  },
  {
    breaks: 'the old version outlasts failed migrations',
    scenario: runDeployment,
    property: 'deployment: the deployed code serves',
    seed: 2,
    file: 'core/features/coordination/deployment/coordinator.ts',
    find: '(isSame || !serves)',
    replace: 'isSame',
  },
  {
    breaks: 'only its first commit founds a service',
    scenario: runDeployment,
    property: 'deployment: a service never begins',
    seed: 1,
    file: 'core/replication/durable/local-copy.ts',
    find: ' || charter.voters === undefined;',
    replace: ';',
  },
  {
    breaks: 'every node deletes a removed state',
    scenario: runDeployment,
    property: 'deployment: a removed state',
    seed: 2,
    file: 'core/features/coordination/deployment/state.ts',
    find: 'this.removals.set(name, this.listed);',
    replace: '',
  },
];
