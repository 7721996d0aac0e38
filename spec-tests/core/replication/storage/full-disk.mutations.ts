import type { Mutation } from '../../../support/mutations/mutation.js';
import { runFullDisk } from './full-disk-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a small disk is compacted while a snapshot fits',
    scenario: runFullDisk,
    property: 'storage: a full disk can be emptied',
    seed: 2,
    file: 'core/replication/storage/disk-space.ts',
    find: 'this.capacity / 10',
    replace: 'this.capacity',
  },
];
