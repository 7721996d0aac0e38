import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runHandlers } from './handlers-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a busy executor has not stalled',
    scenario: runHandlers,
    property: 'handlers: no node repeats',
    seed: 1,
    file: 'core/features/coordination/defined/draft.ts',
    find: 'this.add(NO_BYTES, false, { owner });',
    replace: '',
  },
  {
    breaks: 'a mistake fails one call',
    scenario: runHandlers,
    property: 'handlers: other calls',
    seed: 1,
    file: 'core/features/coordination/defined/runner.ts',
    find: 'culprit ? [culprit] : tasks',
    replace: 'tasks',
  },
  {
    breaks: 'a timer is retried with a backoff',
    scenario: runHandlers,
    property: 'handlers: a failed timer',
    seed: 2,
    file: 'core/features/coordination/defined/timers.ts',
    find: 'limits.backoffMs * 2 ** (attempts - 1)',
    replace: '0',
  },
  {
    breaks: 'a watch gets the latest result',
    scenario: runHandlers,
    property: 'handlers: a watch follows',
    seed: 1,
    file: 'core/features/coordination/defined/reader.ts',
    find: 'mayUse(unchanged, runner.staleKeys())',
    replace: 'false',
  },
  {
    breaks: 'every status names the handler',
    scenario: runHandlers,
    property: 'handlers: the status',
    seed: 1,
    file: 'core/features/coordination/defined/incidents.ts',
    find: 'this.multicast(incident);',
    replace: '',
  },
];
