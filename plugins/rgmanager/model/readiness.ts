import { faultOn, frozenObstacle, stays } from 'chorale/sdk/internal';
import type { Departure, DepartureAnswer } from 'chorale/sdk/engine';
import type { Cluster } from './cluster.js';
import { Placement, type Obstacle } from './placement.js';
import { nodesIn, type ServiceRecord } from './state.js';

/** A service that keeps its holder from departing, unless one of its targets stays. */
interface Demand {
  readonly holder: number;
  readonly targets: readonly number[];
  /** The targets on which its last start has failed. A drain tries them again, but no failure may rely on them. */
  readonly doubtful?: readonly number[];
  readonly obstacle: string;
  readonly isPermanent: boolean;
  /** The service is the operator's business, so it does not count against the cluster's tolerance of failures. */
  readonly isUnmanaged?: boolean;
}

/** Which nodes could take which services, in one state of the cluster. It answers many departure checks. */
export class Readiness {
  private readonly placement: Placement;
  private readonly demands: readonly Demand[];
  private readonly catchUp: DepartureAnswer;

  constructor(private readonly cluster: Cluster) {
    const { records, participants, state } = cluster;
    this.placement = new Placement(cluster);
    this.demands = records.flatMap((record) => this.demandOf(record) ?? []);
    const isServing = participants.some((nodeId) => cluster.isReady(nodeId));
    const probedOn = (nodeId: number): number => records.filter(({ tasks }) => tasks[nodeId]?.kind !== 'probe').length;
    const isStarting = (nodeId: number): boolean =>
      state.nodes[nodeId]!.presence === undefined ||
      (isServing && !cluster.isReady(nodeId)) ||
      probedOn(nodeId) < records.length;
    const catchingUp = participants.filter((nodeId) => !cluster.isLeaving(nodeId) && isStarting(nodeId));
    const progress = participants.reduce((sum, nodeId) => sum + probedOn(nodeId), 0);
    this.catchUp = catchingUp.length === 0 ? {} : { catchingUp, progress };
  }

  check(departure: Departure): DepartureAnswer {
    const remains = (nodeId: number): boolean => stays(departure, nodeId);
    const unmet = this.demands.filter(
      ({ holder, targets, doubtful, isUnmanaged }) =>
        !remains(holder) &&
        !targets.filter((id) => departure.kind !== 'failure' || !doubtful?.includes(id)).some(remains) &&
        !(isUnmanaged && departure.kind === 'failure'),
    );
    const worst = unmet.find(({ isPermanent }) => isPermanent) ?? unmet[0];
    return { ...this.catchUp, ...(worst && { obstacle: worst.obstacle, isPermanent: worst.isPermanent }) };
  }

  /** Whether the service runs on this node or needs one that does, and the configuration lets it run without the node. */
  movesWith(record: ServiceRecord, nodeId: number): boolean {
    const chain = new Set([record]);
    for (const { policy } of chain) {
      const needed = this.cluster.state.services[policy.depend?.service ?? ''];
      if (needed !== undefined) chain.add(needed);
    }
    const own = [...chain].filter(({ owner }) => owner === nodeId);
    return own.length > 0 && own.every((one) => this.alternativesOf(one).length > 0);
  }

  /** The other nodes that its domain and the exclusive services leave to it. */
  private alternativesOf(record: ServiceRecord): number[] {
    const { cluster, placement } = this;
    const others = cluster.state.policy.nodes.map(({ nodeId }) => nodeId).filter((nodeId) => nodeId !== record.owner);
    return others.filter(
      (id) => placement.isPermitted(record, id) && placement.obstacleOn(record, id)?.code !== 'exclusive',
    );
  }

  private demandOf(record: ServiceRecord): Demand | undefined {
    const { cluster, placement } = this;
    const { owner: holder, policy } = record;
    const failedOn = failedHolderOf(cluster, record);
    const refusal = { holder, targets: [], isPermanent: true, isUnmanaged: true };
    if (failedOn !== undefined)
      return { ...refusal, holder: failedOn, obstacle: failureTextOf(cluster, record, failedOn) };
    if (holder === 0 || !isWanted(cluster, record)) return undefined;
    if (cluster.has(record, 'frozen')) return { ...refusal, obstacle: frozenTextOf(cluster, record) };
    if (!this.movesWith(record, holder)) return undefined;
    const subject = `${policy.name} cannot leave ${cluster.nameOf(holder)}`;
    if (cluster.state.isLocked) return { ...refusal, obstacle: `${subject}: services are locked; unlock them` };
    const wait = cluster.isPresent(holder) ? placement.obstacle(record)?.text : 'that node is lost, and not fenced';
    if (wait !== undefined) return { holder, targets: [], obstacle: `${subject}: ${wait}`, isPermanent: false };
    const alternatives = this.alternativesOf(record);
    const cutOff = (nodeId: number): Obstacle | undefined =>
      cluster.deadLinkOn(nodeId, record) && !cluster.deadLinkOn(holder, record)
        ? { code: 'tryAgain', text: `${cluster.nameOf(nodeId)} has no carrier` }
        : undefined;
    const obstacles = alternatives.map((nodeId) => placement.obstacleOn(record, nodeId) ?? cutOff(nodeId));
    const doubtful = alternatives.filter((nodeId) => faultOn(record, cluster.nameOf(nodeId))?.cannot);
    const isPermanent = obstacles.every((one) => one?.code === 'domain');
    const causes = obstacles.flatMap((one) => one?.text ?? []).join(', ') || 'its other nodes depart too';
    const obstacle = `${subject}: ${causes}${isPermanent ? '; correct that, or disable the service' : ''}`;
    return {
      holder,
      targets: alternatives.filter((_, at) => obstacles[at] === undefined),
      doubtful,
      obstacle,
      isPermanent,
    };
  }
}

/** No operator has stopped, disabled or removed it. */
export function isWanted(cluster: Cluster, record: ServiceRecord): boolean {
  return record.held !== 'stopped' && record.isRemoved !== true && !cluster.has(record, 'disabled');
}

/** The member on which its stop has failed. */
export function failedHolderOf(cluster: Cluster, { copies }: ServiceRecord): number | undefined {
  return nodesIn(copies).find((nodeId) => copies[nodeId] === 'failed' && cluster.isPresent(nodeId));
}

export function failureTextOf(cluster: Cluster, { policy }: ServiceRecord, nodeId: number): string {
  return `${policy.name} has failed to stop on ${cluster.nameOf(nodeId)}; make sure that it has stopped, then disable it`;
}

export function frozenTextOf(cluster: Cluster, { policy, owner }: ServiceRecord): string {
  return frozenObstacle(policy.name, cluster.nameOf(owner));
}
