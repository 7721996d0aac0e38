import type { Mutation } from '../mutation.js';

const CLUSTER_MAP = ['map: no acknowledged change is lost', 'map: each change is made once'];

/** Bugs in the durable map, and in its bridge to the cluster map's copy (core/cluster-map/README.md). */
export const mapMutations: readonly Mutation[] = [
  {
    id: 'map-ignores-a-condition',
    breaks: 'a conditional write takes effect only at the given revision',
    file: 'core/coordination/engine/map/transaction.ts',
    find: 'ifRevision !== (old?.revision ?? 0)',
    replace: 'ifRevision > (old?.revision ?? 0)',
    properties: ['durable map: linearizable'],
    runs: 'map',
  },
  {
    id: 'map-reads-the-local-copy',
    breaks: 'a read sees every write that was acknowledged before it',
    file: 'core/coordination/client/map.ts',
    find: 'options.stale === true ? MapOperations.readStale : MapOperations.read;',
    replace: 'MapOperations.readStale;',
    properties: ['durable map: linearizable'],
    runs: 'map',
  },
  {
    id: 'map-watch-skips-changes-between-polls',
    breaks: 'a watch has every change',
    file: 'core/coordination/engine/map/reads.ts',
    find: 'this.changesAfter(poll, poll.after);\n    if',
    replace: 'this.changesAfter(poll, this.host.revision);\n    if',
    properties: ['durable map: '],
    runs: 'map',
  },
  {
    id: 'cluster-map-is-answered-from-memory',
    breaks: 'on upgraded nodes an acknowledged cmap write is on the disks of a majority',
    file: 'core/cluster-map/engine/bridge.ts',
    find: "this.needsImport(key) ? 'wait' : 'durable'",
    replace: "this.isNewer(key) ? 'wait' : 'copy'",
    properties: CLUSTER_MAP,
    runs: 'durablemap',
  },
  {
    id: 'cluster-map-shows-older-values-in-a-catch-up',
    breaks: 'a key never returns to a value from before its last export',
    file: 'core/cluster-map/engine/bridge.ts',
    find: 'this.isNewer(key) && !this.early.has(key) ?',
    replace: 'this.isNewer(key) ?',
    properties: ['map: one order'],
    runs: 'durablemap',
  },
  {
    id: 'cluster-map-imports-a-stale-copy',
    breaks: 'the durable map overrides a copy that lacks its changes',
    file: 'core/coordination/engine/map/cluster-keys.ts',
    find: 'return last?.imported === false || marker < this.confirmed;',
    replace: 'return false;',
    properties: CLUSTER_MAP,
    runs: 'durablemap',
  },
  {
    id: 'cluster-map-overrides-later-writes-of-old-nodes',
    breaks: 'an imported value does not override the copy that it came from',
    file: 'core/coordination/engine/map/cluster-keys.ts',
    find: 'return last?.imported === false || marker < this.confirmed;',
    replace: 'return last !== undefined;',
    properties: CLUSTER_MAP,
    runs: 'upgrade',
  },
];
