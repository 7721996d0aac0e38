import type { Mutation } from '../mutation.js';

/** Bugs in the log (docs/internals/durable-storage.md). */
export const storageMutations: readonly Mutation[] = [
  {
    id: 'storage-takes-a-torn-tail-for-damage',
    breaks: 'a torn tail is dropped, so a power loss of all nodes needs no operator',
    file: 'core/replication/storage/recovery.ts',
    find: 'this.end > 0 && isTornTail(contents, id.file, this.end)',
    replace: 'this.end > 0 && contents.subarray(this.end).every((byte) => byte === 0)',
    properties: ['durable: the service recovers'],
    runs: 'durable',
  },
];
