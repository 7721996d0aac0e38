import type { Mutation } from '../../support/mutations/mutation.js';
import { runLckLease } from './lck-lease-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a satellite may miss the end of a connection',
    scenario: runLckLease,
    property: 'lck: a holder is told',
    seed: 4,
    file: 'plugins/lck/lease-times.ts',
    find: '!isSatellite && ',
    replace: '',
  },
  {
    breaks: 'a pause of the only node costs no lock',
    scenario: runLckLease,
    property: 'lck: a holder keeps',
    seed: 8,
    file: 'plugins/lck/local-leases.ts',
    find: 'this.isAlone = isAlone;',
    replace: '',
  },
];
