import type { Cluster } from './cluster.js';
import type { Policy } from './policy.js';
import { setReason } from './reasons.js';
import {
  mergeFlags,
  nodesIn,
  remove,
  type Flags,
  type ManagerState,
  type Presence,
  type ServiceRecord,
} from './state.js';
import { abandonMigration, disown } from './transitions.js';

export interface Introduction {
  readonly presence: Presence;
  /** The flags on the node's disk. */
  readonly flags: Flags;
  /** The policy of its offer. It is left out if the state has it. */
  readonly policy?: Policy;
}

/** The first state has decided. Of the others only the flags count; their nodes are probed again. */
export function mergeStates(branches: readonly { nodes: readonly number[]; state: ManagerState }[]): ManagerState {
  const { state, nodes } = branches[0]!;
  for (const nodeId of nodesIn(state.nodes)) {
    const node = state.nodes[nodeId]!;
    // No engine has this run, so `install` treats the node as restarted.
    if (!nodes.includes(nodeId) && node.run !== 0) node.run = -1;
  }
  // A report for a task of another branch must match none here.
  state.lastId = Math.max(...branches.map((branch) => branch.state.lastId));
  return state;
}

/** Brings the nodes up to date. `runs` has those whose engine is on the ring. It depends on no time, and publishes nothing. */
export function install(cluster: Cluster, runs: ReadonlyMap<number, number>, members: readonly number[]): void {
  const { state } = cluster;
  for (const nodeId of cluster.participants) if (!runs.has(nodeId)) leave(cluster, nodeId, members.includes(nodeId));
  for (const [nodeId, run] of runs) {
    if (state.nodes[nodeId]?.run === run) continue;
    state.nodes[nodeId] = { run, saved: 0, hasDiskError: false };
    probeAll(cluster, nodeId);
  }
}

export function introduce(cluster: Cluster, nodeId: number, { presence, flags, policy }: Introduction): void {
  const { state } = cluster;
  const node = state.nodes[nodeId]!;
  const before = node.presence;
  if (policy !== undefined) state.offered[presence.offer.key] ??= policy;
  // The policy was dropped while the message was on its way. The node sees that, and sends it.
  if (!(presence.offer.key in state.offered)) return;
  const wasAnyReady = cluster.participants.some((other) => cluster.isReady(other));
  const wasReady = cluster.isReady(nodeId);
  node.presence = presence;
  takeFlags(cluster, flags);
  if (before !== undefined && before.generation !== presence.generation) probeAll(cluster, nodeId);
  else if (before !== undefined && before.offer.key !== presence.offer.key) {
    for (const record of cluster.records)
      if (record.copies[nodeId] === 'unknown') cluster.assign(record, nodeId, 'probe');
  }
  if (cluster.isReady(nodeId) && !wasReady) {
    state.isSettling ||= !wasAnyReady;
    for (const record of cluster.records) {
      reconsider(record);
      if (record.policy.domain !== undefined) record.arrivals = [...new Set([...(record.arrivals ?? []), nodeId])];
    }
  }
  if (cluster.participants.every((other) => cluster.isReady(other))) state.isSettling = false;
}

/** The absent nodes that may run services. `isNeeded` is false if all of them are frozen, so that nothing waits for the node. */
export function lostNodes(cluster: Cluster): Map<number, { isNeeded: boolean }> {
  const lost = new Map<number, { isNeeded: boolean }>();
  for (const record of cluster.records) {
    for (const nodeId of cluster.holdersOf(record)) {
      if (cluster.isPresent(nodeId)) continue;
      lost.set(nodeId, { isNeeded: lost.get(nodeId)?.isNeeded === true || !cluster.has(record, 'frozen') });
    }
  }
  for (const nodeId of nodesIn(cluster.state.nodes))
    if (cluster.state.nodes[nodeId]!.isUnknown === true) lost.set(nodeId, { isNeeded: true });
  return lost;
}

/** An absent node runs nothing: it is fenced, or the configuration says to assume so. */
export function release(cluster: Cluster, nodeId: number, isFenced: boolean): void {
  if (cluster.isPresent(nodeId)) return;
  delete cluster.state.nodes[nodeId]?.isUnknown;
  const reason = `${cluster.nameOf(nodeId)} has failed${isFenced ? ', and was fenced' : ''}`;
  for (const record of cluster.records) {
    if (!isFenced && cluster.has(record, 'frozen')) continue;
    remove(record.copies, nodeId);
    if (record.owner !== nodeId) continue;
    abandonMigration(cluster, record, 'unknown');
    if (record.state === 'stopping') disown(cluster, record, record.reason);
    else {
      record.plan = { excluded: [], isRecovery: true };
      disown(cluster, record, reason, 'warning');
    }
  }
}

function leave(cluster: Cluster, nodeId: number, isOnRing: boolean): void {
  const { state } = cluster;
  const node = state.nodes[nodeId]!;
  const isGraceful = cluster.isLeaving(nodeId);
  // It may be quorate too, as with `two_node`, and start any service that has no owner.
  if (!isGraceful && !isOnRing) node.isUnknown = true;
  node.run = 0;
  delete node.presence;
  for (const record of cluster.records) {
    const { copies } = record;
    const mayRun = node.isUnknown === true || (record.tasks[nodeId]?.kind === 'probe' && !isGraceful);
    if (mayRun && record.owner === 0) copies[nodeId] ??= 'unknown';
    if (isGraceful && copies[nodeId] === 'failed') remove(copies, nodeId);
    dropTask(cluster, record, nodeId);
    reconsider(record);
  }
}

function probeAll(cluster: Cluster, nodeId: number): void {
  for (const record of cluster.records) {
    if (record.owner === nodeId && Object.values(record.copies).includes('incoming')) {
      abandonMigration(cluster, record, 'mixed');
      record.isUncertain = true;
    }
    dropTask(cluster, record, nodeId);
    cluster.assign(record, nodeId, 'probe');
  }
}

function dropTask(cluster: Cluster, record: ServiceRecord, nodeId: number): void {
  const kind = record.tasks[nodeId]?.kind ?? 'probe';
  const isHalfUpdated = record.update === 'startChanged';
  if (record.owner === nodeId && (kind !== 'probe' || isHalfUpdated)) record.isUncertain = true;
  remove(record.tasks, nodeId);
  cluster.changes++;
}

/** As in rgmanager, a stopped service is evaluated again when a node comes or goes. */
function reconsider(record: ServiceRecord): void {
  if (record.owner !== 0 || record.held === undefined) return;
  delete record.held;
  setReason(record, 'it was stopped until the membership changed');
}

function takeFlags(cluster: Cluster, flags: Flags): void {
  const { state } = cluster;
  const newer = mergeFlags(state.flags, flags);
  if (newer.length > 0) state.flagsVersion = ++state.lastId;
  for (const key of newer) {
    const record = state.services[key.slice(key.indexOf(' ') + 1)];
    if (record === undefined || !key.startsWith('failed ')) continue;
    // The node was fenced after its stop had failed, and the service has moved on. Otherwise its probe reports the failure again.
    if (record.owner !== 0 && !Object.values(record.copies).includes('failed')) cluster.clearFlag(record, 'failed');
  }
}
