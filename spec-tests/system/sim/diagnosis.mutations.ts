import type { Mutation } from '../../support/mutations/mutation.js';
import { runDiagnosis } from './diagnosis-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a load on all nodes makes none slow',
    scenario: runDiagnosis,
    property: 'diagnosis',
    seed: 4,
    file: 'core/totem/failure/diagnosis.ts',
    find: 'SLOW_FACTOR = 3',
    replace: 'SLOW_FACTOR = 0',
  },
  {
    breaks: 'a lossy path is named',
    scenario: runDiagnosis,
    property: 'diagnosis',
    seed: 2,
    file: 'core/totem/failure/health-reports.ts',
    find: 'MAX_BURST = 3',
    replace: 'MAX_BURST = 0',
  },
  {
    breaks: 'one outage makes no path lossy',
    scenario: runDiagnosis,
    property: 'diagnosis',
    seed: 4,
    file: 'core/totem/failure/health-reports.ts',
    find: 'MAX_BURST = 3',
    replace: 'MAX_BURST = 30',
  },
];
