import type { Mutation } from '../mutation.js';

/** Bugs in the cluster map, and in the import of its old file (core/features/cluster-map/README.md). */
export const clusterMapMutations: readonly Mutation[] = [
  {
    id: 'cluster-map-answers-before-the-commit',
    breaks: 'an acknowledged cmap write is on the disks of a majority',
    file: 'core/features/cluster-map/engine/durable-writes.ts',
    find: 'this.sent.set(this.submit(write.update), write);',
    replace: '(this.submit(write.update), write.done(CsErrorCode.OK));',
    properties: ['map: no acknowledged change is lost', 'map: each change is made once'],
    runs: 'clustermap',
  },
  {
    id: 'cluster-map-refuses-a-sent-write',
    breaks: 'a refused write has no effect',
    file: 'core/features/cluster-map/engine/durable-writes.ts',
    find: 'for (const { done } of writes) done(ERR_INTERRUPT);',
    replace: 'for (const { done } of writes) done(ERR_FAILED_OPERATION);',
    properties: ['map: no refused change is made', 'map: each change is made once'],
    runs: 'clustermap',
  },
  {
    id: 'cluster-map-imports-a-stale-file',
    breaks: 'only the latest file is imported',
    file: 'core/migrations/files/cluster-map-import.ts',
    find: 'compareVersions(b.version, a.version) || KINDS',
    replace: 'KINDS',
    properties: ['map: the latest file is imported'],
    runs: 'clustermap-files',
  },
];
