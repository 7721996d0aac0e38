import { sum } from '../../../base/sum.js';
import type { ConfigText } from '../../../daemon/config/config-text.js';
import type { LinkNumber } from '../../../base/directives/other.js';
import type { ClusterConfig, NodeConfig } from '../../../daemon/config/model.js';
import type { NodeReferences } from '../../../host/contract/node-references.js';
import { ChangeKind, NodeState, type Change, type Summary } from '../engine/messages.proto.js';
import { coreReferences } from './references.js';

/** The time for the reloads and the confirmation of a pushed file, beyond that for a new ring. */
const TRIAL_MS = 10_000;
const EXPECTED_VOTES = 'quorum.expected_votes';
const FIXED_VOTES = `${EXPECTED_VOTES} would not follow the nodelist: delete that line, and push the file`;
const STATES: Readonly<Record<string, NodeState>> = { joining: NodeState.JOINING, leaving: NodeState.LEAVING };

export function summaryOf({ totem, nodes, quorum, entries }: ClusterConfig): Summary {
  const values = new Map(entries.map(({ path, value }) => [path, value]));
  const listed = nodes.map(({ nodeId, name = '', votes, position }) => {
    const state = STATES[`${values.get(`nodelist.node.${position}.state`)}`] ?? NodeState.ACTIVE;
    return { nodeId, name, votes, state };
  });
  listed.sort((a, b) => a.nodeId - b.nodeId);
  const trialMs = TRIAL_MS + Math.ceil(totem.tokenMs + totem.consensusMs);
  const hasDevice = quorum.device.canOperate !== undefined;
  const rule = {
    hasDevice,
    deviceVotes: quorum.device.votes ?? 0,
    lowersVotes: quorum.lastManStanding || quorum.allowDownscale,
    needsMajority: !hasDevice && !quorum.twoNode && quorum.tieBreaker.kind === 'none',
  };
  return { version: Number(totem.configVersion), nodes: listed, expectedVotes: quorum.expectedVotes, trialMs, rule };
}

/** The change that completes a join or a removal. */
export function sequelOf(change: Change): Change | undefined {
  if (change.kind === ChangeKind.ADD) return { ...change, kind: ChangeKind.PROMOTE };
  return change.kind === ChangeKind.DEMOTE ? { ...change, kind: ChangeKind.DELETE } : undefined;
}

/** Whether the change is one of the two steps of a join or a removal. */
export function isStep(change: Change, running: ClusterConfig): boolean {
  if (change.kind === ChangeKind.REPLACE || change.gone.length > 0) return false;
  const listed = summaryOf(running).nodes.find(({ nodeId }) => nodeId === change.nodeId);
  return sequelOf(change) !== undefined || listed?.state !== NodeState.ACTIVE;
}

/**
 * Applies a change of one node to the text of the running configuration, and returns notes for the operator. Throws an Error with the
 * remedy.
 */
export function editNodelist(
  text: ConfigText,
  change: Change,
  running: ClusterConfig,
  ofPlugins: readonly NodeReferences[] = [],
): string[] {
  const { kind, nodeId, gone } = change;
  if (gone.length > 0) text.set(EXPECTED_VOTES, undefined);
  const nodes = running.nodes.filter((node) => node.nodeId === nodeId || gone.includes(node.nodeId));
  if (nodes.length === 0 && kind !== ChangeKind.ADD)
    throw new Error(`the nodelist has no node ${nodeId}: push the right file`);
  const votes = editSections(text, change, nodes, running);
  followVotes(text, running, votes - sum(nodes.map((node) => node.votes)));
  if (kind !== ChangeKind.DELETE) return [];
  return nodes.flatMap((node) => deleteReferences(text, node, running, [coreReferences, ...ofPlugins]));
}

/** Returns the votes that the changed nodes have afterwards. */
function editSections(
  text: ConfigText,
  { kind, nodeId, name, addresses }: Change,
  nodes: readonly NodeConfig[],
  running: ClusterConfig,
): number {
  // corosync-qdevice, and the default of its votes, need one vote on every listed node.
  const keepsVote = running.quorum.device.canOperate !== undefined;
  if (kind === ChangeKind.ADD) {
    const links = addresses.flatMap((address, link) =>
      address ? [[`ring${link as LinkNumber}_addr`, address] as const] : [],
    );
    const votes = keepsVote ? 1 : 0;
    text.addNode([['name', name], ['nodeid', nodeId], ...links, ['quorum_votes', votes], ['state', 'joining']]);
    return votes;
  }
  if (kind === ChangeKind.DELETE) {
    for (const position of nodes.map((node) => node.position).sort((a, b) => b - a)) text.removeNode(position);
    return 0;
  }
  const { position, votes } = nodes[0]!;
  if (kind === ChangeKind.DEMOTE) {
    if (!keepsVote) text.setInNode(position, 'quorum_votes', 0);
    text.setInNode(position, 'state', 'leaving');
    return keepsVote ? votes : 0;
  }
  text.setInNode(position, 'quorum_votes', undefined);
  text.setInNode(position, 'state', undefined);
  // With a third vote, two_node would make a single node quorate beside the other two.
  if (running.nodes.length > 2) text.set('quorum.two_node', undefined);
  return 1;
}

/** Adds `change` to the written numbers that derive from the nodes' votes. */
function followVotes(text: ConfigText, { nodes, quorum }: ClusterConfig, change: number): void {
  if (change === 0) return;
  const before = sum(nodes.map(({ votes }) => votes));
  const deviceBefore = quorum.device.votes ?? 0;
  const isLms = text.get('quorum.device.net.algorithm') === 'lms' && deviceBefore === before - 1;
  const device = isLms ? deviceBefore + change : deviceBefore;
  if (isLms && text.get('quorum.device.votes') !== undefined) text.set('quorum.device.votes', device);
  if (Number(text.get(EXPECTED_VOTES) ?? 0) === 0) return;
  if (quorum.expectedVotes !== before + deviceBefore) throw new Error(FIXED_VOTES);
  // votequorum refuses a written total that leaves one vote to the nodes beside a device.
  text.set(EXPECTED_VOTES, device > 0 && before + change < 2 ? undefined : before + change + device);
}

function deleteReferences(
  text: ConfigText,
  { nodeId, name, position, address, addresses: resolved = [address] }: NodeConfig,
  { entries }: ClusterConfig,
  finders: readonly NodeReferences[],
): string[] {
  const written = entries.filter(({ path }) => path.startsWith(`nodelist.node.${position}.`) && path.endsWith('_addr'));
  const addresses = [...written.map(({ value }) => `${value}`), ...resolved.flatMap((one) => one ?? [])];
  const paths = text.edit((file) => finders.flatMap((find) => find(file, { nodeId, name, addresses })));
  if (paths.length === 0) return [];
  const notes = [
    `${name ?? `node ${nodeId}`} is also deleted from ${[...new Set(paths)].join(', ')}: add a replacement there yourself`,
  ];
  if (paths.includes('quorum.device.net.tie_breaker'))
    notes.push('the quorum device has another tie breaker now: stop corosync-qdevice on all nodes, and start it again');
  return notes;
}
