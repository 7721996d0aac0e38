import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('deployment', 'core', 'deployment', ['deployment: the deployed code serves']);
const COORDINATOR = 'coordination/deployment/coordinator.ts';
const STATE = 'coordination/deployment/state.ts';
const LOADER = 'coordination/deployment/loader.ts';
const UNCHANGED = ['deployment: a refused bundle'];
const REMOVED = ['deployment: a removed state'];

/** Bugs in the deployment of services (docs/programming/deploying.md). */
export const deploymentMutations: readonly Mutation[] = [
  mutation('commits-untried', 'every member tries a bundle', COORDINATOR, 'trying.length > 0', 'false', UNCHANGED),
  mutation('accepts-lower-version', 'a state never goes back', LOADER, 'version >= needed', 'true', UNCHANGED),
  mutation(
    'returns-early',
    'a deployment ends when it serves on all members',
    COORDINATOR,
    'const nodes = engine.followers;',
    'const nodes: number[] = [];',
  ),
  mutation(
    'ignores-the-coming-version',
    'of two deployments at once, a lower version does not follow a higher one',
    LOADER,
    ', this.comingVersion(name))',
    ')',
  ),
  mutation(
    'drops-the-serving-code',
    'the old version outlasts failed migrations',
    COORDINATOR,
    '(isSame || hasNeverServed)',
    'isSame',
  ),
  mutation(
    'waits-for-absent-nodes',
    'an upgrade waits for no node that is down',
    'coordination/defined/engine.ts',
    'present.some(({ isDeployed }) => isDeployed)',
    'false',
  ),
  mutation(
    'reuses-a-removed-name',
    'a name is free only when all nodes have deleted its state',
    STATE,
    'this.removals.set(name, this.listed);',
    '',
    REMOVED,
  ),
  mutation(
    'omits-bundles-from-snapshots',
    'a node that returns gets the code',
    STATE,
    '[{ bundle }, ...chunks]',
    '[{ bundle }]',
  ),
];
