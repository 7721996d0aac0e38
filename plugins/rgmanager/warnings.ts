import { faultOn, supervisionWarnings, type FailureAges, type Supervised } from 'chorale/sdk/internal';
import type { Condition } from 'chorale/sdk/engine';
import { RGMANAGER } from './conditions.js';
import type { Cluster } from './model/cluster.js';
import { lostNodes } from './model/membership.js';
import { Placement } from './model/placement.js';
import { isWanted } from './model/readiness.js';
import type { LocalView } from './status.js';

const MAX_NAMES = 5;

export function conditionsOf(cluster: Cluster, view: LocalView): Condition[] {
  const { state, records } = cluster;
  const warnings: Condition[] = [];
  if (view.obstacle !== undefined)
    warnings.push(RGMANAGER.raise('rgmanager-starts-nothing', { obstacle: view.obstacle }));
  if (!view.hasFencing && !view.doesWithoutFencing) warnings.push(RGMANAGER.raise('rgmanager-without-fencing'));
  for (const [nodeId, { isNeeded }] of lostNodes(cluster)) {
    const remedy = view.members.includes(nodeId) ? 'loads chorale/rgmanager again' : 'is fenced or returns';
    if (isNeeded)
      warnings.push(RGMANAGER.raise('rgmanager-awaits-node', { node: cluster.nameOf(nodeId), event: remedy }));
  }
  for (const nodeId of cluster.participants) {
    const { error, hash, version } = { error: undefined, ...(state.nodes[nodeId]!.presence?.offer ?? state.policy) };
    const node = cluster.nameOf(nodeId);
    if (error !== undefined) warnings.push(RGMANAGER.raise('rgmanager-config-invalid', { version, node, error }));
    else if (hash !== state.policy.hash) warnings.push(RGMANAGER.raise('rgmanager-config-differs', { version, node }));
    const { ineligible = {}, unmanaged = [] } = state.nodes[nodeId]!.presence ?? {};
    for (const [reason, names] of Object.entries(ineligible))
      warnings.push(
        RGMANAGER.raise('rgmanager-node-ineligible', {
          node,
          services: names.length > MAX_NAMES ? `${names.length} services` : names.join(', '),
          reason,
        }),
      );
    for (const [what, reason] of unmanaged)
      warnings.push(RGMANAGER.raise('rgmanager-leftover-active', { node, what, reason }));
  }
  for (const record of records.filter((one) => cluster.has(one, 'failed')))
    warnings.push(
      RGMANAGER.raise('rgmanager-stop-failed', {
        service: record.policy.name,
        node: cluster.nameOf(cluster.flag(record, 'failed')),
      }),
    );
  if (state.isLocked) warnings.push(RGMANAGER.raise('rgmanager-locked'));
  for (const resource of view.overdueChecks.slice(0, MAX_NAMES))
    warnings.push(RGMANAGER.raise('rgmanager-check-overdue', { resource }));
  return [...warnings, ...view.fencingWarnings, ...supervisionWarnings(supervisedOf(cluster), view.failureAges)];
}

/** By service: the first warning of a recent failure, a lost carrier or a node that cannot start it. */
export function degradationsOf(cluster: Cluster, ages: FailureAges): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const service of supervisedOf(cluster)) {
    const [warning] = supervisionWarnings([{ ...service, isFrozen: false, ended: [] }], ages);
    if (warning !== undefined) texts[service.name] = warning.text;
  }
  return texts;
}

function endedOf(cluster: Cluster, { state, owner, policy }: Cluster['records'][number]) {
  const doubt = state === 'started' ? cluster.state.nodes[owner]?.presence?.doubts?.[policy.name] : undefined;
  return doubt?.hasEnded && cluster.isPresent(owner) ? [{ node: cluster.nameOf(owner), cause: doubt.text }] : [];
}

function supervisedOf(cluster: Cluster): Supervised[] {
  const placement = new Placement(cluster);
  const wanted = cluster.records.filter((record) => isWanted(cluster, record) && record.state !== 'disabled');
  return wanted.map((record) => ({
    manager: 'rgmanager',
    name: record.policy.name,
    isFrozen: cluster.has(record, 'frozen'),
    ended: endedOf(cluster, record),
    nodes: cluster.state.policy.nodes
      .filter(({ nodeId }) => cluster.isPresent(nodeId) && placement.isPermitted(record, nodeId))
      .map(({ nodeId, name }) => ({
        node: name,
        fault: faultOn(record, name),
        deadLink: cluster.deadLinkOn(nodeId, record),
      })),
  }));
}
