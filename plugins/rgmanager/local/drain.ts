import type { Clock, Timer } from 'chorale/sdk/engine';
import type { Cluster } from '../model/cluster.js';
import { Placement, isUp } from '../model/placement.js';
import { Readiness, failedHolderOf, failureTextOf, frozenTextOf, isWanted } from '../model/readiness.js';
import type { ServiceRecord } from '../model/state.js';
import type { Manager } from '../types.js';
import type { Member } from './member.js';

const POLL_MS = 50;

export interface DrainDependencies extends Pick<Manager, 'request'> {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly member: Member;
  cluster(): Cluster;
}

/** One drain of this node: it migrates what can migrate, gives up the rest as at a shutdown, and waits for the starts elsewhere. */
export class Drain {
  private readonly timer: Timer;
  /** The services that have to run in the end. */
  private readonly expected: readonly string[];
  private isCancelled = false;

  constructor(
    private readonly dependencies: DrainDependencies,
    private readonly done: (problem?: string) => void,
  ) {
    const { nodeId, clock } = dependencies;
    const cluster = dependencies.cluster();
    const readiness = new Readiness(cluster);
    const moving = cluster.records.filter((record) => record.owner !== 0 && readiness.movesWith(record, nodeId));
    this.expected = moving.map(({ policy }) => policy.name);
    this.timer = clock.timer(() => this.check());
    this.migrate(moving.flatMap(({ policy }) => (policy.canMigrate ? policy.name : [])));
  }

  cancel(): void {
    this.isCancelled = true;
    this.timer.stop();
  }

  /** One at a time. A service whose migration fails is relocated with the others. */
  private migrate(names: readonly string[]): void {
    const { nodeId, cluster, member, request, clock } = this.dependencies;
    if (this.isCancelled) return;
    const [service, ...rest] = names.filter((name) => cluster().state.services[name]?.owner === nodeId);
    if (service === undefined) return member.leave(() => this.timer.start(0));
    // The answer comes in the middle of a change of the state.
    request({ action: 'migrate', service, by: 'a drain' }, () => clock.timer(() => this.migrate(rest)).start(0));
  }

  private check(): void {
    const { nodeId } = this.dependencies;
    const cluster = this.dependencies.cluster();
    const { records, state } = cluster;
    const failed = records.find((record) => failedHolderOf(cluster, record) === nodeId);
    if (failed !== undefined) return this.done(failureTextOf(cluster, failed, nodeId));
    const frozen = records.find(({ owner }) => owner === nodeId);
    if (frozen !== undefined) return this.done(frozenTextOf(cluster, frozen));
    const expected = this.expected.flatMap((name) => state.services[name] ?? []);
    const missing = expected.find((record) => isWanted(cluster, record) && !isUp(record));
    if (missing === undefined) return this.done();
    if (state.isSettling || records.some(isChanging)) return this.timer.start(POLL_MS);
    const placement = new Placement(cluster);
    const hasNode = placement.candidates(missing).length > 0;
    const cause =
      placement.obstacle(missing)?.text ?? (hasNode ? missing.reason : placement.noNodeObstacle(missing).text);
    this.done(`${missing.policy.name} has started on no other node: ${cause}`);
  }
}

function isChanging({ tasks }: ServiceRecord): boolean {
  return Object.keys(tasks).length > 0;
}

/** The current step of a drain or a shutdown. */
export function handoverStepOf(cluster: Cluster): string | undefined {
  const [first, ...others] = cluster.records.filter(isChanging);
  if (first === undefined) return undefined;
  const [nodeId, { kind }] = Object.entries(first.tasks)[0]!;
  const more = others.length > 0 ? `, and ${others.length} more services are busy` : '';
  return `${cluster.nameOf(Number(nodeId))} runs "${kind}" for ${first.policy.name}${more}`;
}
