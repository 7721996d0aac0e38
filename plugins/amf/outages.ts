import { displacerOf } from './model/apart.js';
import type { Instance, Unit } from './model/entities.js';
import { probeResultsOf } from './model/first-start.js';
import { hasFailedToStop, isFailed } from './model/life-cycle.js';
import { workersOf } from './model/work-state.js';
import { AdminState, HaState } from './states.js';

/** An absent node that may still do the work of an SI. */
export interface Unconfirmed {
  readonly host: string;
  readonly awaits: 'fencing' | 'operator' | 'lease';
  /** Milliseconds since 1970, if this node has seen the loss. */
  readonly lostMs: number | undefined;
}

/** The facts about an outage that the model lacks. */
export interface Circumstances {
  readonly quorate: boolean;
  /** See `Permission.obstacle`. */
  readonly obstacle?: string | undefined;
  /** The lost nodes that keep their assignments until they are fenced. */
  readonly awaitingFence: readonly number[];
  /** The fence service lets this node take no work yet, as during startup fencing. */
  readonly isHeldByFencing: boolean;
  /** See `Storage.outdatedCause`. */
  readonly outdatedCause?: string | undefined;
  hasLeftovers(instance: Instance): boolean;
  /** The SU is frozen, and this node has kept it running without quorum. */
  isRunningFrozen?(unit: Unit): boolean;
  unconfirmedOf(instance: Instance): readonly Unconfirmed[];
}

/** The SUs that do the work of an SI, as far as this node knows. */
export function runningUnitsOf(instance: Instance, { quorate, awaitingFence, isRunningFrozen }: Circumstances): Unit[] {
  if (!quorate) return instance.group.units.filter((unit) => isRunningFrozen?.(unit));
  return workersOf(instance).filter(({ node }) => !awaitingFence.includes(node.state.member!));
}

/** A lock of an SU or a node says where an SI must not run, and not that it should run nowhere. */
export function isWanted(instance: Instance): boolean {
  const { works, group, application } = instance;
  const owners = [instance, group, application, ...application.above];
  return works.length > 0 && owners.every(({ state }) => state.admin === AdminState.UNLOCKED);
}

/** Why an SI that is wanted is not known to run; undefined if it runs, is locked, or is being removed. */
export function outageOf(instance: Instance, circumstances: Circumstances): string | undefined {
  if (!isWanted(instance) || instance.state.leaves || runningUnitsOf(instance, circumstances).length > 0)
    return undefined;
  if (circumstances.obstacle !== undefined) return circumstances.obstacle;
  if (!circumstances.quorate) return 'this node is not quorate, and knows nothing of the other partitions';
  if (instance.application.state.frozen === 'yes') return 'it is frozen, and starts after chorale amf unfreeze';
  const { units } = instance.group;
  const lost = units.find(({ node }) => circumstances.awaitingFence.includes(node.state.member!));
  if (lost !== undefined) return `it waits until ${hostOf(lost)} is fenced`;
  const [unconfirmed] = circumstances.unconfirmedOf(instance);
  if (unconfirmed !== undefined) return confirmationOf(unconfirmed);
  const hasNoNode = !units.some(({ node }) => node.isUp);
  if (circumstances.outdatedCause !== undefined && hasNoNode) return circumstances.outdatedCause;
  if (circumstances.isHeldByFencing && hasNoNode) return 'it waits for fencing, see "chorale fence status"';
  const stuck = units.find(({ components }) => components.some(hasFailedToStop));
  if (stuck !== undefined)
    return `it has failed to stop on ${hostOf(stuck)}, and waits for a stop or for chorale fence node ${hostOf(stuck)}`;
  if (circumstances.hasLeftovers(instance)) return 'a node has yet to confirm that it is stopped there';
  return waitOf(instance) ?? unavailabilityOf(units);
}

function confirmationOf({ host, awaits }: Unconfirmed): string {
  if (awaits === 'lease') return `it waits until the lease of ${host} has ended`;
  if (awaits === 'fencing') return `it waits until ${host} is fenced`;
  return `it waits until ${host} returns, or until you switch that off and run chorale fence ack ${host}`;
}

function waitOf(instance: Instance): string | undefined {
  const { units } = instance.group;
  const lingering = units.find(({ node }) => node.state.lingers);
  if (lingering !== undefined)
    return `it waits for takeoverDelay, because ${hostOf(lingering)} may still be stopping it`;
  if (units[0]?.cluster.state.started !== true) {
    const missing = units[0]?.cluster.nodes.filter(({ isUp }) => !isUp).map(({ configuration }) => configuration.host);
    return `it waits for ${missing?.join(', ') || 'the other nodes'}, or for startupTimeout`;
  }
  const awaited = units.find(({ state }) => state.awaits)?.state.awaits;
  if (awaited !== undefined) return `it waits until ${awaited} has stopped, which may have the same resources`;
  const found = Object.values(probeResultsOf(instance.group)).find(Boolean);
  if (found !== undefined) return `${found}: stop it there, or allow that with chorale amf load --force`;
  const sponsor = instance.sponsors.find((one) => workersOf(one).length === 0);
  if (sponsor !== undefined) return `it depends on ${sponsor.name}, which does not run`;
  const [active] = instance.holders(HaState.ACTIVE);
  if (active !== undefined) return `it is being started on ${hostOf(active)}`;
  const busy = units.find(({ components }) => components.some(({ state }) => state.order !== undefined));
  return busy && `it is being probed or stopped on ${hostOf(busy)}`;
}

export function unavailabilityOf(units: readonly Unit[]): string {
  const stateOf = (unit: Unit): string => {
    if (!unit.node.isUp || unit.node.departs) return 'is down or drained';
    if (unit.isLockedByOperator) return 'is locked';
    if (displacerOf(unit) !== undefined) return `runs ${displacerOf(unit)!.name}, which it is kept apart from`;
    if (unit.state.pauses) return 'is tried again after a pause';
    if (unit.state.disabled || unit.isNodeDisabled || unit.components.some(isFailed))
      return 'waits for chorale amf repaired';
    return 'is not ready or has no room';
  };
  const hosts = new Map<string, Set<string>>();
  for (const unit of units) hosts.set(stateOf(unit), (hosts.get(stateOf(unit)) ?? new Set<string>()).add(hostOf(unit)));
  const states = [...hosts].map(
    ([state, names]) => `${names.size > 1 ? 'each of ' : ''}${[...names].join(', ')} ${state}`,
  );
  return states.join(', and ') || 'it has no node';
}

export function hostOf({ node }: Unit): string {
  return node.configuration.host;
}
