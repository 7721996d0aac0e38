import type { Mutation } from '../mutation.js';

const common = { runs: 'durable', file: 'core/replication/storage/recovery.ts' } as const;
const SAFETY = ['durable: all nodes', 'durable: no acknowledged', 'durable: a change takes', 'durable: reads'];

/** Bugs in the log (docs/internals/durable-storage.md). */
export const storageMutations: readonly Mutation[] = [
  {
    ...common,
    id: 'storage-takes-a-torn-tail-for-damage',
    breaks: 'a torn tail is dropped, so a power loss of all nodes needs no operator',
    find: 'this.end > 0 && isTornTail(contents, id.file, this.end)',
    replace: 'this.end > 0 && contents.subarray(this.end).every((byte) => byte === 0)',
    properties: ['durable: the service recovers'],
  },
  {
    ...common,
    id: 'storage-takes-damage-for-a-torn-tail',
    breaks: 'damage makes a node fetch the state from the others',
    find: 'this.end > 0 && isTornTail(contents, id.file, this.end)',
    replace: 'this.end > 0',
    properties: SAFETY,
  },
];
