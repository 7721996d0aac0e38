import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('deployment', 'core', 'deployment', ['deployment: the deployed code serves']);
const ofReplica = mutationsOf('replica', 'core', 'replica', ['replica: wherever the map']);
const COORDINATOR = 'features/coordination/deployment/coordinator.ts';
const STATE = 'features/coordination/deployment/state.ts';
const LOADER = 'features/coordination/deployment/loader.ts';
const UNCHANGED = ['deployment: a refused bundle'];
const REMOVED = ['deployment: a removed state'];

/** Bugs in the deployment of services (docs/reference/services/deploying.md). */
export const deploymentMutations: readonly Mutation[] = [
  mutation('commits-untried', 'every member tries a bundle', COORDINATOR, 'trying.length > 0', 'false', UNCHANGED),
  mutation('accepts-lower-version', 'a state never goes back', LOADER, 'version >= needed', 'true', UNCHANGED),
  mutation(
    'returns-early',
    'a deployment ends when it serves on all members',
    COORDINATOR,
    'const states = nodes.map(',
    'nodes.length = 0;\n    const states = nodes.map(',
  ),
  mutation(
    'ignores-the-last-outcome',
    'a deployment waits for the outcome of the last one',
    COORDINATOR,
    'if (deployed?.serves !== undefined) return deployed.serves;',
    'if (deployed !== undefined) return deployed.serves ?? true;',
  ),
  mutation(
    'drops-the-serving-code',
    'the old version outlasts failed migrations',
    COORDINATOR,
    '(isSame || !serves)',
    'isSame',
  ),
  mutation(
    'begins-empty-again',
    'only its first commit founds a service',
    'replication/durable/local-copy.ts',
    ' || charter.voters === undefined;',
    ';',
    ['deployment: a service never begins'],
  ),
  mutation(
    'keeps-the-old-code',
    "an entry of the service's log switches the code",
    'features/coordination/defined/bundle-switch.ts',
    'bundles.serving = bundles.bundle;',
    'bundles.serving ||= bundles.bundle;',
  ),
  mutation(
    'reuses-a-removed-name',
    'every node deletes a removed state',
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
  ofReplica(
    'founds-by-majority',
    'a service is founded wherever the map serves',
    'replication/durable/election.ts',
    'if (chartered !== undefined) return',
    'if (chartered !== undefined && hasMajority(reports)) return',
  ),
  ofReplica(
    'takes-newcomer-for-damaged',
    'a node that has missed a founding has lost nothing',
    'replication/durable/candidacy.ts',
    'this.copy.noteNewcomer();',
    '',
  ),
  ofReplica(
    'founding-waits-for-every-disk',
    'a hanging disk does not stop a founding',
    'replication/durable/election.ts',
    ' && !mayFoundWithoutLoading(all)',
    '',
  ),
  ofReplica(
    'keeps-quorum-listener',
    'an unloaded engine is garbage collected',
    'host/loading/plugin-instance.ts',
    "if (typeof end === 'function') user.onEnd(end);",
    '',
    ['replica: an unloaded engine'],
  ),
];
