import type { Mutation } from '../../support/mutations/mutation.js';
import { runSlowDisk } from './slow-disk-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "a planned stop waits for as long as the others' quorum disks may need",
    scenario: runSlowDisk,
    property: 'cman: a planned stop',
    seed: 1,
    file: 'core/host/stopping/planned-stop.ts',
    find: '2 * (this.peers?.ringTimeoutMs ?? 0)',
    replace: '0',
  },
];
