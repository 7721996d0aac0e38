import { ClusterError } from '../../protocol/cluster-error.js';
import type { NodeCode } from '../protocol/defined.proto.js';
import type { DefinedState } from './state.js';

export function nodesText(voters: readonly NodeCode[]): string {
  return voters
    .toSorted((a, b) => a.node - b.node)
    .map(({ node }) => `node ${node}`)
    .join(', ');
}

/** Throws unless all voters have the operation. A version that has not taken over yet may have removed it. */
export function checkAgreed(service: string, operation: string, voters: readonly NodeCode[], version: number): void {
  const lacks = (voter: NodeCode): boolean => voter.version <= version && !voter.operations.includes(operation);
  if (!voters.some(lacks)) return;
  const text = `service ${service} has no operation "${operation}" on ${nodesText(voters.filter(lacks))}`;
  throw new ClusterError(
    'NOT_SUPPORTED',
    `${text}: upgrade it there, with "chorale plugin restart ${service} --fresh"`,
  );
}

/** Why the installed handlers cannot run. */
export function obstacleOf(service: string, { header, agreedVersion }: DefinedState): string {
  const { version, failure, voters } = header;
  if (failure !== '') {
    const text = `the migration of service ${service} from version ${version} has failed with ${failure}`;
    return `${text}. The state is unchanged: correct "migrate", or return a node to version ${version}`;
  }
  const absent = voters.filter((voter) => voter.version === agreedVersion);
  const remedy =
    absent.length > 0
      ? `start ${nodesText(absent)}, or install that version on a member`
      : 'install that version, or a later one on all nodes';
  return `the state of service ${service} needs version ${agreedVersion}, which no member runs: ${remedy}`;
}
