import type { Cluster } from './model/cluster.js';
import { lostNodes } from './model/membership.js';
import type { LocalView } from './status.js';

const MAX_NAMES = 5;

export function warningsOf(cluster: Cluster, view: LocalView): string[] {
  const { state, records } = cluster;
  const warnings: string[] = [];
  if (view.obstacle !== undefined) warnings.push(`this node starts no service, because ${view.obstacle}`);
  if (view.quorumWarning !== undefined) warnings.push(view.quorumWarning);
  if (!view.hasFencing && !view.doesWithoutFencing)
    warnings.push('the services of a failed node will not move: load chorale/fence, or set <rm fencing="no">');
  for (const [nodeId, { isNeeded }] of lostNodes(cluster)) {
    const remedy = view.members.includes(nodeId) ? 'loads chorale/rgmanager again' : 'is fenced or returns';
    if (isNeeded) warnings.push(`the services of ${cluster.nameOf(nodeId)} wait until it ${remedy}`);
  }
  for (const nodeId of cluster.participants) {
    const { error, hash, version } = { error: undefined, ...(state.nodes[nodeId]!.presence?.offer ?? state.policy) };
    const subject = `configuration ${version} of ${cluster.nameOf(nodeId)}`;
    if (error !== undefined) warnings.push(`${subject} is invalid: ${error}`);
    else if (hash !== state.policy.hash) warnings.push(`${subject} is not in effect until all nodes have the same`);
    const { ineligible = {}, unmanaged = [] } = state.nodes[nodeId]!.presence ?? {};
    const node = cluster.nameOf(nodeId);
    for (const [reason, names] of Object.entries(ineligible))
      warnings.push(
        `${node} cannot run ${names.length > MAX_NAMES ? `${names.length} services` : names.join(', ')}, because ${reason}`,
      );
    for (const [what, reason] of unmanaged)
      warnings.push(`${node} may still run ${what}, which the configuration no longer has: ${reason}`);
  }
  for (const record of records.filter((one) => cluster.has(one, 'failed')))
    warnings.push(`${record.policy.name} has failed to stop on ${cluster.nameOf(cluster.flag(record, 'failed'))}`);
  if (state.isLocked) warnings.push('services are locked, and none starts');
  return warnings;
}
