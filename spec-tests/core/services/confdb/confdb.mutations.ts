import type { Mutation } from '../../../support/mutations/mutation.js';
import { runConfdb } from './run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: "an increment in the cluster map adds to the agreed value, not to the node's copy",
    scenario: runConfdb,
    property: 'confdb: each increment',
    seed: 1,
    file: 'core/services/confdb/database.ts',
    find: 'if (!isUntyped && this.isInCmap(object, key))',
    replace: 'if (false)',
  },
  {
    breaks: 'a key with a valid path is written to cmap',
    scenario: runConfdb,
    property: 'confdb: the tree has',
    seed: 1,
    file: 'core/services/confdb/database.ts',
    find: 'if (object.document === undefined && isCmapKey(path))',
    replace: 'if (false)',
  },
  {
    breaks: 'trackers learn of a key that cmap has deleted',
    scenario: runConfdb,
    property: "confdb: a tracker's events",
    seed: 1,
    file: 'core/services/confdb/sources.ts',
    find: 'if (object !== undefined) tree.deleteKey(object, key);',
    replace: '',
  },
];
