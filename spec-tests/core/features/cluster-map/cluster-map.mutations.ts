import type { Mutation } from '../../../support/mutations/mutation.js';
import { runClusterMap } from './cluster-map-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'an acknowledged cmap write is on the disks of a majority',
    scenario: runClusterMap,
    property: 'map: no acknowledged change is lost',
    seed: 7,
    file: 'core/features/cluster-map/engine/durable-writes.ts',
    find: 'this.sent.set(this.submit(write.update), write);',
    replace: '(this.submit(write.update), write.done(CsErrorCode.OK));',
  },
  {
    breaks: 'a refused write has no effect',
    scenario: runClusterMap,
    property: 'map: no refused change is made',
    seed: 1,
    file: 'core/features/cluster-map/engine/durable-writes.ts',
    find: 'for (const { done } of writes) done(ERR_INTERRUPT);',
    replace: 'for (const { done } of writes) done(ERR_FAILED_OPERATION);',
  },
  {
    breaks: 'only the latest file is imported',
    scenario: (seed) => runClusterMap(seed, 'files'),
    property: 'map: the latest file is imported',
    seed: 1,
    file: 'core/migrations/files/cluster-map-import.ts',
    find: 'compareVersions(b.version, a.version) || KINDS',
    replace: 'KINDS',
  },
];
