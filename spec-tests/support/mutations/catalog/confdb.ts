import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('confdb', 'core/services/confdb', 'confdb');

/** Bugs in the object database. */
export const confdbMutations: readonly Mutation[] = [
  mutation(
    'adds-locally',
    "an increment in the cluster map adds to the agreed value, not to the node's copy",
    'database.ts',
    'if (!isUntyped && this.isInCmap(object, key))',
    'if (false)',
    ['confdb: each increment'],
  ),
  mutation(
    'bypasses-cmap',
    'a key with a valid path is written to cmap',
    'database.ts',
    'if (object.document === undefined && isCmapKey(path))',
    'if (false)',
    ['confdb: the tree has'],
  ),
  mutation(
    'deletion-untold',
    'trackers learn of a key that cmap has deleted',
    'sources.ts',
    'if (object !== undefined) tree.deleteKey(object, key);',
    '',
    ["confdb: a tracker's events"],
  ),
];
