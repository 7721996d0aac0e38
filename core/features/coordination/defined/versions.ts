import { NO_NAMES, withName, type NodeNames } from '../../../base/node-list.js';
import { stays, type Departure, type DepartureAnswer } from '../../../host/contract/departure.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { HANDLER_FAILED } from '../protocol/defined.js';
import type { NodeCode } from '../protocol/defined.proto.js';
import { EFFECT_PREFIX } from '../protocol/timer-call.js';
import { activeBundle, nodesWith } from './bundle-switch.js';
import type { DefinedState } from './state.js';

export function nodesText(voters: readonly NodeCode[], names: NodeNames): string {
  return voters
    .toSorted((a, b) => a.node - b.node)
    .map(({ node }) => `node ${withName(node, names)}`)
    .join(', ');
}

/** Throws unless all listed nodes have the operation. A version that has not taken over yet may have removed it. */
export function checkAgreed(service: string, operation: string, voters: readonly NodeCode[], version: number): void {
  const lacks = (voter: NodeCode): boolean => voter.version <= version && !voter.operations.includes(operation);
  if (!voters.some(lacks)) return;
  if (voters.every((voter) => voter.version === version && lacks(voter))) {
    const known = `its operations are ${voters[0]!.operations.filter((name) => !name.startsWith(EFFECT_PREFIX)).join(', ') || 'none'}`;
    const remedy = 'Correct the name, or upgrade the service';
    throw new ClusterError('NOT_SUPPORTED', `service ${service} has no operation "${operation}"; ${known}. ${remedy}`);
  }
  const text = `service ${service} has no operation "${operation}" on ${nodesText(voters.filter(lacks), NO_NAMES)}`;
  throw new ClusterError('NOT_SUPPORTED', `${text}: upgrade it there, with ${upgradeCommand(service, voters)}`);
}

function upgradeCommand(service: string, voters: readonly NodeCode[]): string {
  return voters.some(({ isDeployed }) => isDeployed)
    ? '"chorale service deploy"'
    : `"chorale plugin restart ${service} --fresh"`;
}

/** The nodes among these whose code fits the state. */
export function candidatesOf(state: DefinedState, has: (node: number) => boolean): number[] {
  const { header, agreedVersion } = state;
  const active = activeBundle(state);
  if (active !== 0)
    return nodesWith(
      active,
      header.bundles!.offers.filter(({ node }) => has(node)),
    );
  if (agreedVersion === 0) return [];
  return header.voters.filter((code) => canRun(code, agreedVersion) && has(code.node)).map(({ node }) => node);
}

function canRun(code: NodeCode, version: number): boolean {
  return code.version === version || code.previous === version;
}

/** Whether a node that remains, and is ready, has the code that the state will need. */
export function checkRemainingCode(
  service: string,
  state: DefinedState,
  departure: Departure,
  isReady: (node: number) => boolean,
  names: NodeNames,
): DepartureAnswer {
  if (state.header.voters.some(({ isDeployed }) => isDeployed)) {
    const remains = (node: number): boolean => isReady(node) && stays(departure, node);
    const isLost = candidatesOf(state, isReady).length > 0 && candidatesOf(state, remains).length === 0;
    if (!isLost || !state.header.voters.some(({ node }) => remains(node))) return {};
    return { obstacle: 'no remaining node has loaded its bundle: see "chorale service list"' };
  }
  const listed = state.header.voters.filter(
    ({ node }) => departure.kind !== 'removal' || !departure.nodes.includes(node),
  );
  const version = state.versionAmong(listed);
  const remaining = listed.filter(({ node }) => stays(departure, node));
  const able = remaining.filter((code) => canRun(code, version));
  // Without any ready node, the obstacle is not the code.
  if (able.some(({ node }) => isReady(node)) || !remaining.some(({ node }) => isReady(node))) return {};
  const needs = `the state needs version ${version}`;
  if (able.length > 0) return { obstacle: `${needs}, and so has to wait for ${nodesText(able, names)}` };
  const newest = state.header.failure === '' ? Math.max(version, ...listed.map((code) => code.version)) : version;
  const others = nodesText(
    listed.filter((code) => code.version !== newest),
    names,
  );
  const remedy = `install version ${newest} on ${others}, and run "chorale plugin restart ${service} --fresh" there`;
  return { obstacle: `${needs}, which no remaining node runs: ${remedy}`, isPermanent: true };
}

/** The failure of the migration, with its consequence and its remedy. */
export function failureOf(
  service: string,
  { header: { version, failure, voters } }: DefinedState,
  serves: boolean,
): string {
  const command = upgradeCommand(service, voters);
  const consequence = serves
    ? `version ${version} still serves`
    : `calls wait, because no member runs version ${version}: return a node to it, or complete the migration`;
  const remedy = failure.startsWith(HANDLER_FAILED)
    ? `No node repeats it with the same code and limits: correct them on all nodes, or try again with ${command}`
    : `Correct "migrate", and load it on all nodes with ${command}`;
  const text = `the migration of service ${service} from version ${version} has failed with ${failure}`;
  return `${text}. The state is unchanged, and ${consequence}. ${remedy}`;
}

/** Why no member's handlers can run. */
export function obstacleOf(service: string, state: DefinedState, names: NodeNames): string {
  const { header, agreedVersion } = state;
  if (header.failure !== '') return failureOf(service, state, false);
  if (header.voters.some(({ isDeployed }) => isDeployed))
    return `no member has loaded the code of service ${service}: see "chorale service list"`;
  const absent = header.voters.filter((voter) => voter.version === agreedVersion);
  const remedy =
    absent.length > 0
      ? `start ${nodesText(absent, names)}, or install that version on a member`
      : 'install that version, or a later one on all nodes';
  return `the state of service ${service} needs version ${agreedVersion}, which no member runs: ${remedy}`;
}
