import type { Mutation } from '../../support/mutations/mutation.js';
import { runContainment } from './containment-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a faulty grant grants nothing, warns, and stops no start',
    scenario: () => runContainment(['a faulty grant grants nothing, warns, and stops no start']),
    property: 'a faulty grant grants nothing, warns, and stops no start',
    seed: 1,
    file: 'core/daemon/config/running-host.ts',
    find: 'tolerates: () => true',
    replace: 'tolerates: () => false',
  },
  {
    breaks: 'a deleted user loses its grant, and stops no reload',
    scenario: () => runContainment(['a deleted user loses its grant, and stops no reload']),
    property: 'a deleted user loses its grant, and stops no reload',
    seed: 1,
    file: 'core/daemon/config/running-host.ts',
    find: 'isLocal === true',
    replace: 'isLocal === null',
  },
  {
    breaks: 'an engine that does not finish its synchronization is isolated',
    scenario: () => runContainment(['an engine that does not finish its synchronization is isolated']),
    property: 'an engine that does not finish its synchronization is isolated',
    seed: 1,
    file: 'core/host/sync/sync-wait.ts',
    find: '>= SILENT_MS',
    replace: '>= Infinity',
  },
  {
    breaks: 'an engine whose steps do not end is isolated',
    scenario: () => runContainment(['an engine whose steps do not end is isolated']),
    property: 'an engine whose steps do not end is isolated',
    seed: 1,
    file: 'core/host/loading/plugin-instance.ts',
    find: 'new WorkLimit(node.clock)',
    replace: 'undefined',
  },
  {
    breaks: 'long steps end only when the ring waits for them',
    scenario: () => runContainment(['long steps end only when the ring waits for them']),
    property: 'long steps end only when the ring waits for them',
    seed: 1,
    file: 'core/host/turns/work-limit.ts',
    find: 'this.elapsedMs = 0;',
    replace: '',
  },
];
