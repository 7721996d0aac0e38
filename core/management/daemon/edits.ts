import type { ConfigText } from '../../config/config-text.js';
import type { ClusterConfig } from '../../config/model.js';
import { ChangeKind, NodeState } from '../engine/messages.proto.js';
import type { Change, Summary } from '../engine/messages.proto.js';

/** The time for the reloads and the confirmation of a pushed file, beyond that for a new ring. */
const TRIAL_MS = 10_000;
const STATES: Readonly<Record<string, NodeState>> = { joining: NodeState.JOINING, leaving: NodeState.LEAVING };

export function summaryOf({ totem, nodes, quorum, entries }: ClusterConfig): Summary {
  const values = new Map(entries.map(({ path, value }) => [path, value]));
  const listed = nodes.map(({ nodeId, name = '', votes, position }) => {
    const state = STATES[`${values.get(`nodelist.node.${position}.state`)}`] ?? NodeState.ACTIVE;
    return { nodeId, name, votes, state };
  });
  listed.sort((a, b) => a.nodeId - b.nodeId);
  const trialMs = TRIAL_MS + Math.ceil(totem.tokenMs + totem.consensusMs);
  return { version: Number(totem.configVersion), nodes: listed, expectedVotes: quorum.expectedVotes, trialMs };
}

/** Applies a change of one node to the text of the running configuration. Throws an Error with the remedy. */
export function editNodelist(
  text: ConfigText,
  { kind, nodeId, name, addresses, gone }: Change,
  running: ClusterConfig,
): void {
  if (gone.length > 0) {
    const positions = running.nodes.filter((node) => gone.includes(node.nodeId)).map(({ position }) => position);
    for (const position of positions.sort((a, b) => b - a)) text.removeNode(position);
    return text.set('quorum.expected_votes', undefined);
  }
  if (Number(text.get('quorum.expected_votes') ?? 0) !== 0) {
    throw new Error('quorum.expected_votes would not follow the nodelist: delete that line, and push the file');
  }
  if (kind === ChangeKind.ADD) {
    const links = addresses.flatMap((address, link) => (address ? [[`ring${link}_addr`, address] as const] : []));
    return text.addNode([['name', name], ['nodeid', nodeId], ...links, ['quorum_votes', 0], ['state', 'joining']]);
  }
  const position = running.nodes.find((node) => node.nodeId === nodeId)?.position;
  if (position === undefined) throw new Error(`the nodelist has no node ${nodeId}: push the right file`);
  if (kind === ChangeKind.DELETE) return text.removeNode(position);
  const isPromoted = kind === ChangeKind.PROMOTE;
  text.setInNode(position, 'quorum_votes', isPromoted ? undefined : 0);
  text.setInNode(position, 'state', isPromoted ? undefined : 'leaving');
  // With a third vote, two_node would make a single node quorate beside the other two.
  if (isPromoted && running.nodes.length > 2) text.set('quorum.two_node', undefined);
}
