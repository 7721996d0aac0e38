import type { FailureAges } from 'chorale/sdk/internal';
import { withWarnings, type Condition, type WorkloadOutage } from 'chorale/sdk/engine';
import { changesOf } from './configuration/diff.js';
import { EMPTY_CONFIGURATION, problemText, type RmConfiguration } from './configuration/types.js';
import type { Cluster } from './model/cluster.js';
import { lostNodes } from './model/membership.js';
import { Placement } from './model/placement.js';
import { lastErrorOf } from './model/reasons.js';
import { nodesIn, type ServiceRecord } from './model/state.js';
import type {
  Explanation,
  ManagerEvent,
  ManagerNodeState,
  ManagerStatus,
  Preview,
  ServiceChange,
  ServiceStatus,
} from './types.js';
import { conditionsOf } from './warnings.js';

/** The facts that only this node knows. */
export interface LocalView {
  readonly nodeId: number;
  readonly quorate: boolean;
  readonly fencingWarnings: readonly Condition[];
  readonly overdueChecks: readonly string[];
  readonly failureAges: FailureAges;
  readonly members: readonly number[];
  readonly hasFencing: boolean;
  readonly doesWithoutFencing: boolean;
  /** The reason why this node may start no service. */
  readonly obstacle: string | undefined;
  /** Whether a service is tried again after no node could start it. */
  isRetried(record: ServiceRecord): boolean;
}

export function serviceStatusOf(cluster: Cluster, record: ServiceRecord): ServiceStatus {
  const { policy, state, owner, lastOwner, partial, restarts, timeMs, reason } = record;
  return {
    name: policy.name,
    state,
    frozen: cluster.has(record, 'frozen'),
    partial,
    restarts,
    reason,
    ...(owner !== 0 && { owner }),
    ...(lastOwner !== 0 && { lastOwner }),
    ...(policy.domain !== undefined && { domain: policy.domain }),
    lastTransitionMs: timeMs,
  };
}

export function eventTextOf(cluster: Cluster, { policy, state, owner, reason }: ServiceRecord): string {
  return `${policy.name} is ${state}${owner === 0 ? '' : ` on ${cluster.nameOf(owner)}`}: ${reason}`;
}

export function statusOf(cluster: Cluster, view: LocalView): ManagerStatus {
  const { policy, isLocked, nodes } = cluster.state;
  const placement = new Placement(cluster);
  const lost = lostNodes(cluster);
  const stateOf = (nodeId: number): ManagerNodeState => {
    if (cluster.isLeaving(nodeId)) return 'leaving';
    if (cluster.isPresent(nodeId)) return cluster.isReady(nodeId) ? 'ready' : 'probing';
    if (view.members.includes(nodeId)) return 'absent';
    return lost.get(nodeId)?.isNeeded === true ? 'lost' : 'offline';
  };
  const nodeIds = new Set([
    ...policy.nodes.map(({ nodeId }) => nodeId),
    ...nodesIn(nodes).filter((id) => nodes[id]!.run),
  ]);
  return {
    nodeId: view.nodeId,
    quorate: view.quorate,
    locked: isLocked,
    configVersion: policy.version,
    nodes: [...nodeIds].map((nodeId) => ({ nodeId, name: cluster.nameOf(nodeId), state: stateOf(nodeId) })),
    services: cluster.records.map((record) => {
      const status = currentStatusOf(cluster, placement, record, view);
      const outage = outageOf(cluster, record, status, view);
      return outage === undefined ? status : { ...status, outage };
    }),
    ...withWarnings(conditionsOf(cluster, view)),
  };
}

export function explanationOf(
  cluster: Cluster,
  record: ServiceRecord,
  view: LocalView,
  history: readonly ManagerEvent[],
): Explanation {
  const placement = new Placement(cluster);
  const domain = placement.domainOf(record);
  const merit = (nodeId: number): string => {
    if (domain === undefined) return 'the service has no failover domain';
    if (!placement.isInDomain(record, nodeId)) return `it is outside the domain ${domain.name}, so it is a last resort`;
    const priority = domain.ordered ? `has priority ${placement.rank(record, nodeId)}` : 'is';
    return `it ${priority} in the domain ${domain.name}${domain.nofailback ? ', which does not fail back' : ''}`;
  };
  const nodes = cluster.state.policy.nodes.map(({ nodeId, name }) => {
    const obstacle = placement.obstacleOn(record, nodeId);
    return { nodeId, name, eligible: obstacle === undefined, reason: obstacle?.text ?? merit(nodeId) };
  });
  const rankOf = ({ nodeId }: { nodeId: number }): number => placement.rank(record, nodeId);
  return {
    service: currentStatusOf(cluster, placement, record, view),
    nodes: nodes.sort((a, b) => Number(b.eligible) - Number(a.eligible) || rankOf(a) - rankOf(b)),
    history: history.filter(({ service }) => service?.name === record.policy.name),
  };
}

export function previewOf(cluster: Cluster, current = EMPTY_CONFIGURATION, next: RmConfiguration): Preview {
  const [errors, warnings] = [next.errors.map(problemText), next.warnings.map(problemText)];
  if (errors.length > 0) return { errors, warnings, changes: [] };
  const changed = new Map(changesOf(current, next).map((change) => [change.service, change]));
  const definitions = new Map(next.services.map((service) => [service.name, service]));
  const changes = [...new Set([...definitions.keys(), ...changed.keys()])].flatMap((service): ServiceChange[] => {
    const { kind = 'changed', stop = [], start = [], reconfigure = [] } = changed.get(service) ?? {};
    const record = cluster.state.services[service];
    const { domain, autostart } = definitions.get(service) ?? {};
    const owner = record?.owner || undefined;
    const mustMove = owner && domain?.restricted && !domain.members.some(({ nodeId }) => nodeId === owner);
    if (!changed.has(service) && !mustMove) return [];
    const isDisabled = kind === 'added' && autostart === false;
    const steps = mustMove
      ? [`stop the service, and start it in the restricted domain ${domain.name}`]
      : Object.entries({ stop, start, reconfigure }).flatMap(([verb, ids]) => ids.map((id) => `${verb} ${id}`));
    if (owner && cluster.has(record!, 'frozen')) steps.unshift('wait until the service is unfrozen');
    return [{ service, change: kind, owner, steps: isDisabled || (kind !== 'added' && !owner) ? [] : steps }];
  });
  return { errors, warnings, changes };
}

function outageOf(
  cluster: Cluster,
  record: ServiceRecord,
  status: ServiceStatus,
  view: LocalView,
): WorkloadOutage | undefined {
  const { name, state, frozen, owner, reason } = status;
  const isWanted = state !== 'disabled' && !cluster.has(record, 'disabled') && record.held !== 'stopped';
  if (!isWanted || frozen || record.isRemoved === true) return undefined;
  const remedy = `see chorale rgmanager explain ${name}`;
  if (!view.quorate) return { cause: 'this node is not quorate, and knows nothing of the other partitions', remedy };
  if (state === 'started' || state === 'migrating') return undefined;
  if (state === 'recovering' && record.owner !== 0 && !cluster.isPresent(record.owner))
    return { cause: reason, remedy, unconfirmed: { nodes: [cluster.nameOf(record.owner)] } };
  const isBusy = state === 'starting' || state === 'stopping';
  const lastError = lastErrorOf(record);
  const error = lastError === undefined ? {} : { lastError };
  if (isBusy) return { cause: `it is ${state} on ${cluster.nameOf(owner!)}`, ...error, remedy };
  if (state === 'failed') {
    const cause = `it waits for a stop by hand, or for chorale fence node ${cluster.nameOf(record.lastOwner)}`;
    return { cause, ...error, remedy };
  }
  if (record.held !== 'exhausted') return { cause: reason, ...error, remedy };
  const next = view.isRetried(record) ? 'it is tried again after a pause' : 'it waits until it is enabled';
  return { cause: `no node could start it, and ${next}`, ...error, remedy };
}

/** The status with what the service waits for. */
function currentStatusOf(
  cluster: Cluster,
  placement: Placement,
  record: ServiceRecord,
  view: LocalView,
): ServiceStatus {
  const status = serviceStatusOf(cluster, record);
  const { owner, state, reason, held, update } = record;
  const node = cluster.nameOf(owner);
  if (owner !== 0 && !cluster.isPresent(owner)) {
    if (status.frozen || view.members.includes(owner))
      return { ...status, reason: `${node} does not run the resource manager, so nobody checks the service` };
    return { ...status, state: 'recovering', reason: `${node} has failed, and may run it until it is fenced` };
  }
  if (state === 'failed') return { ...status, reason: `${reason}. Make sure that it has stopped, then disable it` };
  if (status.frozen) return { ...status, reason: `it is frozen${update ? ', and its update waits' : ''}; ${reason}` };
  const waits = update === 'startChanged' ? placement.releaseObstacle(record) : undefined;
  if (waits !== undefined) return { ...status, reason: `its update waits: ${waits.text}` };
  const doubt = state === 'started' ? cluster.state.nodes[owner]?.presence?.doubts?.[status.name] : undefined;
  if (doubt !== undefined)
    return {
      ...status,
      programState: doubt.hasEnded ? 'process ended' : 'not monitored',
      reason: `${doubt.text}; ${reason}`,
    };
  if (owner !== 0 || state === 'disabled' || held === 'stopped') return status;
  if (held === 'exhausted') {
    const next = view.isRetried(record) ? 'It is tried again after a pause' : 'Enable it to try again';
    return { ...status, reason: `no node could start it; ${reason}. ${next}` };
  }
  if (!view.quorate) return { ...status, reason: 'this node is not quorate' };
  return { ...status, reason: (placement.obstacle(record) ?? placement.noNodeObstacle(record)).text };
}
