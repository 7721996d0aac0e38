import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('stored', 'core/replication/stored', 'planned-stops');

/** Bugs in the snapshots of a planned stop (docs/reference/ais/common.md). */
export const plannedStopMutations: readonly Mutation[] = [
  mutation(
    'not-written',
    'the last holder stores its state',
    'stored-state.ts',
    'else if (mustStore)',
    'else if (false)',
    ['planned stops: no acknowledged'],
  ),
];
