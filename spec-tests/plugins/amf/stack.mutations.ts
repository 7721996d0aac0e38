import type { Mutation } from '../../support/mutations/mutation.js';
import { RULES } from '../../system/workloads/supervision-rules.js';
import { runStacks } from './stack-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a new SU waits for those that end',
    scenario: runStacks,
    property: RULES.probe,
    seed: 2,
    file: 'plugins/amf/reconfiguration.ts',
    find: 'isChanged || group !== name',
    replace: 'false',
  },
  {
    breaks: 'a failed resource stops those above it',
    scenario: runStacks,
    property: RULES.order,
    seed: 3,
    file: 'plugins/amf/model/stop-order.ts',
    find: '!unit.hasLevels || isAware',
    replace: 'true',
  },
  {
    breaks: 'an agent gets its advised timeouts',
    scenario: runStacks,
    property: RULES.timeouts,
    seed: 20,
    file: 'core/sdk/supervision/agents/advice.ts',
    find: 'advised || DEFAULT_TIMEOUT_MS',
    replace: 'DEFAULT_TIMEOUT_MS',
  },
  {
    breaks: 'the pauses grow',
    scenario: runStacks,
    property: RULES.retry,
    seed: 6,
    file: 'core/sdk/supervision/recovery.ts',
    find: '2 ** retries',
    replace: '1',
  },
  {
    breaks: 'a failed stop is fenced',
    scenario: runStacks,
    property: RULES.fencing,
    seed: 5,
    file: 'plugins/amf/stop-failures.ts',
    find: 'components.find(hasFailedToStop)',
    replace: 'undefined',
  },
  {
    breaks: 'the warning has the last error',
    scenario: runStacks,
    property: RULES.warning,
    seed: 6,
    file: 'plugins/amf/model/index.ts',
    find: 'noteError(component, cause);',
    replace: ';',
  },
];
