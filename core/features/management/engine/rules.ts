import { sum } from '../../../base/sum.js';
import { refused, type ChangeRequest, type Refused } from './contract.js';
import { ChangeKind, NodeState, type Change, type ListedNode, type Summary } from './messages.proto.js';
import type { RingView } from './ring-view.js';

/** The next step towards a request. */
export type Plan =
  | { readonly kind: 'propose'; readonly change: Change }
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly reason: string }
  | Refused;

export interface Situation {
  readonly view: RingView;
  readonly nodeId: number;
  readonly quorate: boolean;
  isChorale(member: number): boolean;
  hasDeviceVote(member: number): boolean;
}

const NO_CHANGE: Change = { kind: ChangeKind.REPLACE, text: '', nodeId: 0, name: '', addresses: [], gone: [] };

export const changeOf = (fields: Partial<Change>): Change => ({ ...NO_CHANGE, ...fields });
const propose = (fields: Partial<Change>): Plan => ({ kind: 'propose', change: changeOf(fields) });
const wait = (reason: string): Plan => ({ kind: 'wait', reason });
const idsOf = (nodes: readonly ListedNode[]): number[] => nodes.map(({ nodeId }) => nodeId);

export function planOf(request: ChangeRequest, situation: Situation): Plan {
  const { view, nodeId } = situation;
  const plan = stepOf(request, view);
  if (plan.kind === 'done') return plan;
  const obstacle = obstacleOf(situation);
  if (obstacle !== undefined) return obstacle;
  if (view.installing.size > 0) return wait(`${view.names([...view.installing])} is still applying the last change`);
  if (plan.kind !== 'propose') return plan;
  // A pushed file replaces any version. An edit of the nodelist needs the latest.
  const { change } = plan;
  const participants = participantsOf(change, view);
  if (participants.length === 0)
    return refused('node-down', 'no node that stays in the cluster is running: start one first');
  const needed = change.kind === ChangeKind.REPLACE ? [nodeId] : [nodeId, ...participants];
  const behind = view.behind.filter((node) => needed.includes(node));
  if (behind.length === 0) return propose({ ...change, wholeFile: true });
  return wait(`${view.names(behind)} has not taken over version ${view.latest.version} of the file: see the log there`);
}

/** The members that prepare and install a change. */
export function participantsOf({ kind, nodeId }: Change, view: RingView): number[] {
  return view.staying.filter((node) => kind !== ChangeKind.DEMOTE || node !== nodeId);
}

function obstacleOf({ view, quorate, isChorale }: Situation): Refused | undefined {
  const other = view.members.find((node) => !view.managed.includes(node));
  if (other !== undefined) {
    const name = view.names([other]);
    const reason = isChorale(other)
      ? `${name} was started without "system.manage_config: yes": restart it with that, or edit the files by hand`
      : `${name} runs Corosync, which cannot take part: move it to Chorale, or edit the files by hand`;
    return refused('not-managed', reason);
  }
  if (quorate) return undefined;
  return refused(
    'not-quorate',
    `this node is not quorate: start ${view.names(idsOf(view.absent)) || 'the other nodes'}, or see docs/guides/operators/repair.md`,
  );
}

function stepOf(request: ChangeRequest, view: RingView): Plan {
  if (request.kind === 'push') return pushOf(request, view);
  if (request.kind === 'add') return additionOf(request, view);
  const { nodeId } = request;
  const node = view.listed(nodeId);
  if (request.kind === 'promote') {
    const isReady = node?.state === NodeState.JOINING && view.members.includes(nodeId);
    return isReady ? propose({ kind: ChangeKind.PROMOTE, nodeId }) : { kind: 'done' };
  }
  if (node === undefined) return view.installing.size > 0 ? wait('') : { kind: 'done' };
  if (request.kind === 'abandon' && node.state === NodeState.ACTIVE)
    return refused('node-exists', `${view.names([nodeId])} has joined`);
  const gone = (request.kind === 'remove' && request.gone?.filter((id) => view.listed(id) !== undefined)) || [];
  const returned = gone.filter((id) => view.members.includes(id));
  if (returned.length > 0) return refused('node-exists', `${view.names(returned)} is on the ring again`);
  if (gone.length > 0) return propose({ kind: ChangeKind.DELETE, nodeId, gone });
  if (!view.members.includes(nodeId)) return stepForAbsent(node, view);
  if (node.state === NodeState.LEAVING) return wait(`${view.names([nodeId])} has not left the ring: stop its daemon`);
  if (!view.latest.nodes.some((other) => other !== node && other.votes > 0 && other.state === NodeState.ACTIVE)) {
    return refused(
      'node-is-last',
      `${view.names([nodeId])} is the last node: stop its daemon and delete its configuration instead`,
    );
  }
  return propose({ kind: ChangeKind.DEMOTE, nodeId });
}

/**
 * An absent node is marked first too: if it returns after an interrupted deletion, it then leaves, and does not keep the nodes that
 * have deleted it out of the ring. A quorum that the operator has forced ends with the first change, so that one must do it all.
 */
function stepForAbsent({ nodeId, votes, state }: ListedNode, view: RingView): Plan {
  const { nodes, expectedVotes, rule } = view.latest;
  if (state === NodeState.LEAVING) return propose({ kind: ChangeKind.DELETE, nodeId });
  const present = sum(nodes.filter((node) => view.members.includes(node.nodeId)).map((node) => node.votes));
  if (rule?.hasDevice || 2 * present > expectedVotes - votes) return propose({ kind: ChangeKind.DEMOTE, nodeId });
  if (!rule?.lowersVotes) return propose({ kind: ChangeKind.DELETE, nodeId });
  return refused(
    'quorum-needed',
    `the cluster would lose quorum, with ${present} of ${expectedVotes - votes} votes: ${startOrRecover(view)}`,
  );
}

function pushOf(
  { text, version, allowDown, force = false, rollback }: ChangeRequest & { kind: 'push' },
  view: RingView,
): Plan {
  const latest = view.latest.version;
  if (version !== 0 && version < latest) {
    return refused(
      'config-outdated',
      `the file has config_version ${version}, and the cluster has moved on to ${latest}: make your edit in a copy of the current file, or see "chorale config undo"`,
    );
  }
  const down = idsOf(view.absent.filter(({ state }) => state === NodeState.ACTIVE));
  if (down.length > 0 && !allowDown) {
    return refused(
      'node-down',
      `${view.names(down)} is down and cannot check the file: start it, or push with --allow-down to update it when it returns`,
    );
  }
  return propose({ kind: ChangeKind.REPLACE, text, trial: true, force, ...(rollback && { rollback }) });
}

function additionOf({ name, addresses }: ChangeRequest & { kind: 'add' }, view: RingView): Plan {
  const { nodes } = view.latest;
  const changing = idsOf(nodes.filter(({ state }) => state !== NodeState.ACTIVE));
  if (changing.length > 0) return wait(`${view.names(changing)} is still joining or leaving: try again afterwards`);
  if (nodes.some((node) => node.name === name)) {
    return refused(
      'node-exists',
      `the cluster has a node ${name}: choose another with --name, or run "chorale node remove ${name}"`,
    );
  }
  if (view.absent.length > 0) return downDuringAddition(view);
  return propose({ kind: ChangeKind.ADD, nodeId: Math.max(...idsOf(nodes)) + 1, name, addresses: [...addresses] });
}

/** A node that returns with the old nodelist would drop the new node's packets, and could not share a ring with it. */
function downDuringAddition(view: RingView): Refused {
  return refused(
    'node-down',
    `${view.names(idsOf(view.absent))} is down, and every node must learn of a new one: start it, or remove it with "chorale node remove"`,
  );
}

/** The reason not to commit a change with this result, if there is one. */
export function objectionTo(change: Change, next: Summary, situation: Situation): Refused | undefined {
  const { view } = situation;
  const { latest, members } = view;
  const after = new Map(next.nodes.map((node) => [node.nodeId, node]));
  if (change.kind === ChangeKind.REPLACE) {
    const missing = idsOf(latest.nodes).filter((nodeId) => !after.has(nodeId));
    if (missing.length > 0)
      return refused(
        'config-changes-nodes',
        `the file lacks ${view.names(missing)}: remove nodes with "chorale node remove"`,
      );
    const added = next.nodes.filter(({ nodeId }) => view.listed(nodeId) === undefined);
    if (added.length > 0 && view.absent.length > 0) return downDuringAddition(view);
    if (next.nodes.some(({ nodeId, state }) => state !== (view.listed(nodeId)?.state ?? NodeState.ACTIVE))) {
      return refused(
        'config-changes-nodes',
        'the file changes the "state" of a node, which only the cluster sets: restore that line',
      );
    }
    // Majorities of two versions overlap only if they differ by one vote.
    const moved = sum(next.nodes.map(({ nodeId, votes }) => Math.abs(votes - (view.listed(nodeId)?.votes ?? 0))));
    if (moved > 1)
      return refused('config-changes-votes', `the file adds or removes ${moved} votes: change one vote with each push`);
  }
  if (change.kind === ChangeKind.DELETE) return undefined;
  if (change.kind !== ChangeKind.REPLACE && next.rule?.hasDevice) return deviceObjection(change, next, situation);
  const present = sum(members.map((nodeId) => after.get(nodeId)?.votes ?? 0));
  if (2 * present > next.expectedVotes) return undefined;
  if (sameVotes(latest, next)) {
    if (change.kind !== ChangeKind.REPLACE || !next.rule?.needsMajority) return undefined;
    return refused(
      'quorum-needed',
      `the reload would end quorum, with ${present} of ${next.expectedVotes} votes: ${startOrRecover(view)}`,
    );
  }
  const remedy =
    view.absent.length > 0
      ? `start or remove ${view.names(idsOf(view.absent))} first`
      : 'correct the votes, or add nodes with "chorale join"';
  return refused(
    'quorum-needed',
    `the cluster would lose quorum, with ${present} of ${next.expectedVotes} votes: ${remedy}`,
  );
}

/** A node has its vote for as long as it is listed, so the others need quorum without it: before it starts, and after it has left. */
function deviceObjection({ kind, nodeId }: Change, next: Summary, situation: Situation): Refused | undefined {
  const { view, hasDeviceVote } = situation;
  if (kind === ChangeKind.PROMOTE || (kind === ChangeKind.DEMOTE && !view.members.includes(nodeId))) return undefined;
  const { deviceVotes } = next.rule!;
  const staying = next.nodes.filter((node) => node.state === NodeState.ACTIVE && view.members.includes(node.nodeId));
  const unsupported = idsOf(staying).filter((member) => !hasDeviceVote(member));
  const present = sum(staying.map(({ votes }) => votes)) + (unsupported.length === 0 ? deviceVotes : 0);
  const expected = Math.max(next.expectedVotes, sum(next.nodes.map(({ votes }) => votes)) + deviceVotes);
  if (2 * present > expected) return undefined;
  const loss = `the cluster would lose quorum, with ${present} of ${expected} votes`;
  if (unsupported.length > 0)
    return refused(
      'quorum-needed',
      `${loss}, because the quorum device does not vote on ${view.names(unsupported)}: start corosync-qdevice there, and check its server`,
    );
  if (view.absent.length > 0)
    return refused('quorum-needed', `${loss}: start or remove ${view.names(idsOf(view.absent))} first`);
  return refused(
    'quorum-needed',
    `${loss}: let joins and removals finish, or push a file in which the other nodes or the device have more votes`,
  );
}

function startOrRecover(view: RingView): string {
  const survivors = view.members.map((nodeId) => view.listed(nodeId)?.name || nodeId).join(' ');
  return `start ${view.names(idsOf(view.absent)) || 'the other nodes'}, or give them up with "chorale recover ${survivors}"`;
}

export function sameVotes(a: Summary, b: Summary): boolean {
  const votesOf = ({ nodes, expectedVotes }: Summary): string =>
    [expectedVotes, ...nodes.filter(({ votes }) => votes > 0).map(({ nodeId, votes }) => `${nodeId}:${votes}`)].join();
  return votesOf(a) === votesOf(b);
}

export function sameNodes(a: Summary, b: Summary): boolean {
  return sameVotes(a, b) && idsOf(a.nodes).join() === idsOf(b.nodes).join();
}
