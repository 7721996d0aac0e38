import type { Mutation } from '../mutation.js';

/** Bugs in the durable map. */
export const mapMutations: readonly Mutation[] = [
  {
    id: 'map-ignores-a-condition',
    breaks: 'a conditional write takes effect only at the given revision',
    file: 'core/features/coordination/engine/map/transaction.ts',
    find: 'ifRevision !== (old?.revision ?? 0)',
    replace: 'ifRevision > (old?.revision ?? 0)',
    properties: ['durable map: linearizable'],
    runs: 'map',
  },
  {
    id: 'map-reads-the-local-copy',
    breaks: 'a read sees every write that was acknowledged before it',
    file: 'core/features/coordination/client/map.ts',
    find: 'options.stale === true ? MapOperations.readStale : MapOperations.read;',
    replace: 'MapOperations.readStale;',
    properties: ['durable map: linearizable'],
    runs: 'map',
  },
  {
    id: 'map-watch-skips-changes-between-polls',
    breaks: 'a watch has every change',
    file: 'core/features/coordination/engine/map/reads.ts',
    find: 'this.changesAfter(poll, poll.after);\n    if',
    replace: 'this.changesAfter(poll, this.host.revision);\n    if',
    properties: ['durable map: '],
    runs: 'map',
  },
];
