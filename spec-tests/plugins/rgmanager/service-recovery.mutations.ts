import type { Mutation } from '../../support/mutations/mutation.js';
import { RULES } from '../../system/workloads/supervision-rules.js';
import { runServiceRecovery } from './service-recovery-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a service that no node could start is tried again',
    scenario: runServiceRecovery,
    property: RULES.retry,
    seed: 4,
    file: 'plugins/rgmanager/engine.ts',
    find: 'this.retries.update();',
    replace: '',
  },
  {
    breaks: 'a failed stop is fenced',
    scenario: runServiceRecovery,
    property: RULES.fencing,
    seed: 1,
    file: 'plugins/rgmanager/engine.ts',
    find: 'failures.set(nodeId, name);',
    replace: ';',
  },
  {
    breaks: 'a service that is given up is still wanted',
    scenario: runServiceRecovery,
    property: RULES.warning,
    seed: 2,
    file: 'plugins/rgmanager/status.ts',
    find: "record.held !== 'stopped';",
    replace: 'record.held === undefined;',
  },
];
