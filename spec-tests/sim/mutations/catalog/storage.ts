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
  {
    id: 'storage-takes-a-failed-listing-for-no-files',
    breaks: 'nothing is written before the directory has been listed',
    file: 'core/replication/storage/retrying-reader.ts',
    find: 'error === undefined || isDamage',
    replace: "error === undefined || isDamage || request.op === 'list'",
    properties: ['durable:'],
    runs: 'durable',
  },
  {
    id: 'storage-takes-a-failed-read-for-damage',
    breaks: 'a read error that passes needs no operator',
    file: 'core/replication/storage/retrying-reader.ts',
    find: 'mediumErrors >= MEDIUM_ATTEMPTS',
    replace: 'true',
    properties: ['durable: the service recovers'],
    runs: 'durable',
  },
  {
    id: 'storage-trusts-the-page-cache',
    breaks: 'a start stores the block whose write failed in the previous process',
    file: 'core/replication/storage/segment-writer.ts',
    find: 'if (offset > 0 && (yield',
    replace: 'if (offset < 0 && (yield',
    properties: ['durable:'],
    runs: 'durable',
  },
];
