import { penaltyOf } from 'chorale/sdk/internal';
import type { FailoverDomain } from '../configuration/types.js';
import type { ResultCode } from '../types.js';
import type { Cluster } from './cluster.js';
import { nodesIn, type ServiceRecord } from './state.js';

/** The reason why a service cannot start, at all or on one node. */
export interface Obstacle {
  readonly code: ResultCode;
  readonly text: string;
  /** It ends by itself soon, so a request waits. */
  readonly isBrief?: boolean;
}

/** Worse than any priority in a domain. */
const OUTSIDE_DOMAIN = 1000;

/** Decides where and when services may start. It caches the load of the nodes, so use one for one pass over the services. */
export class Placement {
  private readonly ready: readonly number[];
  private readonly domains: ReadonlyMap<string | undefined, FailoverDomain>;
  private readonly owned = new Map<number, ServiceRecord[]>();
  private readonly releasing: readonly ServiceRecord[];
  /** Exclusive services need empty nodes, so the others are not spread. */
  private readonly packs: boolean;
  /** A service that is being probed, and may start or be adopted then. */
  private readonly probed: ServiceRecord | undefined;

  constructor(private readonly cluster: Cluster) {
    const { records, participants, state } = cluster;
    this.ready = participants.filter((nodeId) => cluster.isReady(nodeId));
    this.domains = new Map(state.policy.domains.map((domain) => [domain.name, domain]));
    this.releasing = records.filter(({ releasing }) => releasing !== undefined);
    this.packs = records.some(({ policy }) => policy.exclusive);
    this.probed = records.find(
      ({ state, tasks }) => state !== 'disabled' && Object.values(tasks).some(({ kind }) => kind === 'probe'),
    );
    for (const record of records) {
      this.add(record, record.owner);
      if (record.state === 'migrating') this.add(record, record.tasks[record.owner]?.target ?? 0);
    }
  }

  add(record: ServiceRecord, nodeId: number): void {
    if (!this.owned.has(nodeId)) this.owned.set(nodeId, []);
    const owned = this.owned.get(nodeId)!;
    if (record.policy.exclusive) owned.unshift(record);
    else owned.push(record);
  }

  domainOf({ policy }: ServiceRecord): FailoverDomain | undefined {
    return this.domains.get(policy.domain);
  }

  /** Smaller is better. */
  rank(record: ServiceRecord, nodeId: number): number {
    const domain = this.domainOf(record);
    return domain ? (domain.members.find((member) => member.nodeId === nodeId)?.priority ?? OUTSIDE_DOMAIN) : 0;
  }

  isInDomain(record: ServiceRecord, nodeId: number): boolean {
    return this.rank(record, nodeId) !== OUTSIDE_DOMAIN;
  }

  isPermitted(record: ServiceRecord, nodeId: number): boolean {
    return this.domainOf(record)?.restricted !== true || this.isInDomain(record, nodeId);
  }

  /** The reason why the service may not go to this node. */
  obstacleOn(record: ServiceRecord, nodeId: number): Obstacle | undefined {
    const { cluster } = this;
    const obstacle = (code: ResultCode, text: string): Obstacle => ({
      code,
      text: `${cluster.nameOf(nodeId)} ${text}`,
    });
    if (!this.isPermitted(record, nodeId))
      return obstacle('domain', `is not in the restricted domain ${record.policy.domain}`);
    if (!cluster.isPresent(nodeId)) return obstacle('nodeDown', 'is offline, or does not run the resource manager');
    if (cluster.isLeaving(nodeId)) return obstacle('nodeDown', 'is shutting down or drained');
    if (!cluster.isReady(nodeId)) return obstacle('tryAgain', 'waits for quorum, fencing or an absent node');
    if (!cluster.hasDefinition(nodeId, record)) {
      const reasons = Object.entries(cluster.state.nodes[nodeId]!.presence!.ineligible ?? {});
      const [reason] = reasons.find(([, names]) => names.includes(record.policy.name)) ?? [];
      return obstacle(
        'domain',
        reason ? `cannot run it, because ${reason}` : 'has another configuration, or lacks an agent',
      );
    }
    const other = this.owned.get(nodeId)?.find((one) => one !== record)?.policy;
    if (other?.exclusive === true) return obstacle('exclusive', `runs the exclusive ${other.name}`);
    if (other !== undefined && record.policy.exclusive) return obstacle('exclusive', `runs ${other.name}`);
    return undefined;
  }

  /** The eligible nodes, the best first. */
  candidates(record: ServiceRecord): number[] {
    const loadOf = (nodeId: number): number => (this.owned.get(nodeId)?.length ?? 0) * (this.packs ? -1 : 1);
    const isLast = (nodeId: number): number => Number(nodeId === record.lastOwner);
    const isCutOff = (nodeId: number): number => Number(this.cluster.deadLinkOn(nodeId, record) !== undefined);
    const penalty = (nodeId: number): number => (record.faults ? penaltyOf(record, this.cluster.nameOf(nodeId)) : 0);
    return this.ready
      .filter((nodeId) => this.obstacleOn(record, nodeId) === undefined)
      .sort((a, b) => this.rank(record, a) - this.rank(record, b) || isLast(b) - isLast(a) || loadOf(a) - loadOf(b))
      .sort((a, b) => isCutOff(a) - isCutOff(b) || penalty(a) - penalty(b));
  }

  /** The candidates other than the owner that clients can reach. */
  successors(record: ServiceRecord): number[] {
    return this.candidates(record).filter((id) => id !== record.owner && !this.cluster.deadLinkOn(id, record));
  }

  /** The node that has come up, and to which the running service must move. */
  failback(record: ServiceRecord): number | undefined {
    const { owner, arrivals = [] } = record;
    const domain = this.domainOf(record);
    if (domain === undefined || (domain.nofailback && this.isInDomain(record, owner))) return undefined;
    const candidates = this.successors(record);
    const best = Math.min(...candidates.map((nodeId) => this.rank(record, nodeId)));
    const isBetter = (rank: number): boolean =>
      rank < this.rank(record, owner) && (rank === best || !this.isInDomain(record, owner));
    return candidates.find((nodeId) => arrivals.includes(nodeId) && isBetter(this.rank(record, nodeId)));
  }

  /** An update may move a resource between services. It must stop in one before it starts in the other. */
  releaseObstacle(record: ServiceRecord): Obstacle | undefined {
    for (const other of this.releasing) {
      if (other === record || other.releasing === undefined) continue;
      const isBrief = Object.keys(other.tasks).length > 0 || other.state === 'stopping';
      const shared = other.releasing.find((id) => record.policy.resources.includes(id));
      // A resource may also have been renamed, so changed services wait for every stop that is under way.
      if (shared !== undefined || (isBrief && record.isChanged === true))
        return { code: 'tryAgain', text: `${other.policy.name} must first stop ${shared ?? 'resources'}`, isBrief };
    }
    return undefined;
  }

  /** The reason why a service without an owner may not start on any node. */
  obstacle(record: ServiceRecord): Obstacle | undefined {
    const { cluster } = this;
    const { state } = cluster;
    const brief = (text: string): Obstacle => ({ code: 'tryAgain', text, isBrief: true });
    const holders = nodesIn(record.copies);
    const lost = holders.find((nodeId) => !cluster.isPresent(nodeId));
    if (lost !== undefined) return { code: 'fencing', text: `${cluster.nameOf(lost)} may run it, and is not fenced` };
    const release = this.releaseObstacle(record);
    if (release !== undefined) return release;
    // New services wait for each other, so that priorities and not the speed of probes decide their order.
    const probed = cluster.isProbing(record) ? record : record.isNew === true ? this.probed : undefined;
    if (probed !== undefined) return brief(`the nodes are finding out whether ${probed.policy.name} runs`);
    if (holders.length > 0) {
      const text = `it may still run on ${cluster.nameOf(holders[0]!)}`;
      return { code: 'tryAgain', text, isBrief: holders[0]! in record.tasks };
    }
    if (state.isLocked) return { code: 'tryAgain', text: 'services are locked' };
    if (state.isSettling) return brief('the nodes are starting');
    return this.dependencyObstacle(record);
  }

  dependencyObstacle({ policy: { depend }, plan }: ServiceRecord): Obstacle | undefined {
    if (depend === undefined || (depend.mode === 'soft' && plan?.isRecovery === true)) return undefined;
    const needed = this.cluster.state.services[depend.service];
    if (needed !== undefined && isUp(needed) && this.cluster.isPresent(needed.owner)) return undefined;
    const text = `it depends on ${depend.service}, which is not started`;
    return { code: 'dependency', text, isBrief: needed?.state === 'starting' };
  }

  /** The reason why no node is eligible. */
  noNodeObstacle(record: ServiceRecord, except = 0): Obstacle {
    const { nodes } = this.cluster.state.policy;
    const all = nodes.flatMap(({ nodeId }) => (nodeId === except ? [] : (this.obstacleOn(record, nodeId) ?? [])));
    const code = all.some((one) => one.code === 'exclusive') ? 'exclusive' : 'domain';
    const none = `no ${except === 0 ? '' : 'other '}node can run it`;
    return { code, text: all.length === 0 ? none : `${none}: ${all.map(({ text }) => text).join('; ')}` };
  }
}

export const isUp = ({ state }: ServiceRecord): boolean => state === 'started' || state === 'migrating';
