import { CLUSTER_DOCUMENT_KEY, FENCING_DOCUMENT_KEY } from '../../../base/cluster-document.js';
import { pairCaveat } from '../../../base/pair-caveat.js';
import { isJoining } from '../managed.js';
import type { ClusterConfig } from '../model.js';
import { discoversNodes } from '../nodes.js';
import { votingIn } from './quorum-faults.js';

/** The beginning of that element in the JSON of a `ClusterElement`. */
const FENCE_METHOD = '["method"';

/** For a file with two nodes and nothing that decides between them: the failures after which the survivor waits. */
export function pairNotice(config: ClusterConfig): string | undefined {
  const voting = votingIn(config);
  const votes = voting?.votes ?? new Map(config.nodes.map(({ nodeId }) => [nodeId, 1]));
  const voters = [...votes.keys()].filter((nodeId) => votes.get(nodeId)! > 0);
  if (voters.length !== 2 || voting?.device !== undefined) return undefined;
  if (config.nodes.some((node) => !voters.includes(node.nodeId) && isJoining(config, node))) return undefined;
  if (voting === undefined || voting.twoNode) return hasFenceMethods(config) ? undefined : pairCaveat(voters);
  const [first, second] = voters.map((nodeId) => votes.get(nodeId)!);
  if (first !== second || voting.tieBreaker !== undefined || voting.expectedVotes < first! + second!) return undefined;
  return 'each of the two nodes waits while the other one is down; to fail over, set "two_node: 1", or add a quorum device or a third node';
}

/** Whether less than a majority of the nodelist may go on, or there is no nodelist. */
export function mayChangeVoters(config: ClusterConfig): boolean {
  const voting = votingIn(config);
  if (voting === undefined) return config.nodes.length === 2 || discoversNodes(config);
  return voting.twoNode || (voting.device ?? voting.tieBreaker ?? voting.downscaling) !== undefined;
}

function hasFenceMethods({ entries }: ClusterConfig): boolean {
  const documents = entries.filter(({ path }) => path === FENCING_DOCUMENT_KEY || path === CLUSTER_DOCUMENT_KEY);
  return documents.some(({ value }) => String(value).includes(FENCE_METHOD));
}
