import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('amf-store', 'plugins/amf', 'amf-store', ['amf store: a']);

/** Bugs in the storage of AMF's configuration and administrative states. */
export const amfStoreMutations: readonly Mutation[] = [
  mutation(
    'ignores-base',
    'an edit is void if another change came first',
    'loader.ts',
    'base !== definition.version',
    'client === undefined && base !== definition.version',
  ),
  mutation(
    'early-reply',
    'a change is acknowledged when it is stored',
    'storage/storage.ts',
    'if (obstacle !== undefined) return done(obstacle);',
    'return done(obstacle);',
  ),
  mutation(
    'trusts-memory',
    'a memory that is out of date gives way to the store',
    'storage/storage.ts',
    "definition.follows(stored) || reason === 'conflict'",
    'definition.record !== undefined',
  ),
  mutation(
    'ignores-edit',
    'an edited file wins at a start of all nodes',
    'storage/storage.ts',
    'return this.isAtStart && ',
    'return false && ',
  ),
];
