import type { Mutation } from '../../../support/mutations/mutation.js';
import { runPrograms } from './program-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'only a node that answers extends the grace',
    scenario: runPrograms,
    property: 'busy holder: ',
    seed: 4,
    file: 'core/features/coordination/client/holder-lease.ts',
    find: ' && !isSilent',
    replace: '',
  },
  {
    breaks: 'jobs in progress are finished',
    scenario: runPrograms,
    property: 'close: ',
    seed: 1,
    file: 'core/features/coordination/client/shutdown.ts',
    find: "if (this.waitsFor('job')) return;",
    replace: '',
  },
  {
    breaks: 'a suspect runs alone',
    scenario: runPrograms,
    property: 'poison job: ',
    seed: 2,
    file: 'core/features/coordination/client/workers.ts',
    find: '!delivery.alone ||',
    replace: 'true ||',
  },
  {
    breaks: 'a worker cannot acknowledge in an outage',
    scenario: runPrograms,
    property: 'deadlines: ',
    seed: 7,
    file: 'core/features/coordination/engine/queues/queue-part.ts',
    find: ', host.serviceClock',
    replace: '',
  },
];
