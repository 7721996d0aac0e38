import type { Clock, Logger, Timer } from 'chorale/sdk/engine';
import { withName } from 'chorale/sdk/internal';
import { timeoutIn } from '../configuration/agents.js';
import type { AgentTimeout } from '../configuration/types.js';
import type { Cluster, Component, Group, Unit } from '../model/entities.js';
import type { AmfModel } from '../model/index.js';
import { isFailed } from '../model/life-cycle.js';
import { isAlive } from '../model/stop-order.js';
import { isServed } from '../model/work-state.js';
import { HaState, nameOf } from '../states.js';
import { shortNameOf } from '../supervision/history.js';
import type { NodeDuty } from './duty.js';

const POLL_MS = 20;
/** The wait while no component has anything to answer. The SG then waits for a fencing, a leftover or a takeover delay. */
const BLOCKED_MS = 1000;
/** For the process helper, and for the reports on the ring. */
const MARGIN_MS = 10_000;

export interface HandoverDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly duty: NodeDuty;
  model(): AmfModel | undefined;
  /** Whether the cluster has recorded that this node departs. */
  isRecorded(): boolean;
  announce(departs: boolean): void;
  isServing(): boolean;
  isSynchronizing(): boolean;
  isSettling(): boolean;
  /** The number of an SG's SIs that have to stay active without this node. */
  required(group: Group): number;
}

interface Drain {
  readonly done: (problem?: string) => void;
  /** By SG: the number of SIs that have to be active in the end. */
  readonly required: ReadonlyMap<string, number>;
}

/**
 * Takes this node out of service for a planned stop or a drain. The model moves its work and terminates its components, as for a lock
 * but without an administrative state. The node then stops serving.
 */
export class Handover {
  step: string | undefined;
  private readonly timer: Timer;
  /** A shutdown may overtake an unload. */
  private readonly whenStopped: (() => void)[] = [];
  private mustRetire = false;
  private isStopping = false;
  private drain: Drain | undefined;
  /** The last announcement on this ring. */
  private announced: boolean | undefined;
  /** A step that repeats, as in a crash loop, is no progress. */
  private readonly seen = new Set<string>();
  /** The SUs that have been seen to fail. The handover does not wait for their retries. */
  private readonly failed = new Set<string>();
  private deadline = 0;
  private busyAt = 0;

  constructor(private readonly dependencies: HandoverDependencies) {
    this.timer = dependencies.clock.timer(() => this.proceed());
  }

  /** The longest time between two steps. */
  get stepTimeoutMs(): number {
    let longest = 0;
    for (const component of this.dependencies.model()?.cluster.components.values() ?? [])
      longest = Math.max(longest, timeoutOf(component) + BLOCKED_MS);
    return longest;
  }

  stop(done: () => void): void {
    this.isStopping = this.mustRetire = true;
    this.whenStopped.push(done);
    this.begin();
  }

  drainNode(done: Drain['done']): void {
    const { model, required } = this.dependencies;
    const groups = this.affectedGroups(model()?.cluster);
    this.drain = { done, required: new Map(groups.map((group) => [group.name, required(group)])) };
    this.begin();
  }

  resume(): void {
    this.drain = undefined;
    this.dependencies.duty.isWithdrawn = this.isStopping;
    this.proceed();
  }

  /** A merge may have replaced the state that had the announcement. */
  synchronized(): void {
    this.announced = undefined;
    this.announce();
  }

  private begin(): void {
    this.dependencies.duty.isWithdrawn = true;
    this.failed.clear();
    this.restartTimeouts();
    this.proceed();
  }

  private announce(): void {
    const { duty, isRecorded, announce } = this.dependencies;
    if ((this.announced ?? isRecorded()) === duty.isWithdrawn) return;
    this.announced = duty.isWithdrawn;
    announce(duty.isWithdrawn);
  }

  private proceed(): void {
    const { duty } = this.dependencies;
    if (this.dependencies.isSettling()) return this.timer.start(1);
    this.announce();
    this.step = undefined;
    // A private model cannot be undone, so it also runs to its end after `resume`.
    if (!duty.isWithdrawn && duty.privateModel === undefined) return;
    this.timer.start(POLL_MS);
    if (duty.gate.isOpen) this.stopComponents();
    if (duty.gate.isOpen) return;
    const [leftover] = duty.resources.leftovers(false);
    this.step = leftover && `${leftover.name} is being stopped`;
    if (this.mustRetire) duty.retire(() => this.whenStopped.splice(0).forEach((done) => done()));
    this.mustRetire = false;
    if (this.drain !== undefined) this.awaitSuccessors(this.drain);
  }

  private stopComponents(): void {
    const { duty, model, isRecorded, log, nodeId } = this.dependencies;
    const groups = this.affectedGroups((duty.privateModel ?? model())?.cluster);
    if (groups.length === 0) return duty.gate.close();
    const isPrivate = duty.privateModel !== undefined;
    if (this.progresses(groups, !isPrivate && !isRecorded())) return;
    const next = isPrivate ? 'ends its remaining components' : 'stops its components without a switchover';
    log.log(
      'warning',
      `Node ${withName(nodeId, log)} ${next}: ${this.step ?? 'their SGs wait for another node or for a repair'}`,
    );
    this.restartTimeouts();
    if (isPrivate) duty.gate.close();
    else duty.stopPrivately(model()!);
  }

  private awaitSuccessors({ done, required }: Drain): void {
    const { duty, model, isServing, nodeId } = this.dependencies;
    const leftovers = duty.resources.leftovers(false);
    const failed = leftovers.find(({ failure }) => failure !== undefined);
    let problem = failed && `${failed.name} may still be active: ${failed.failure!}. Stop it by hand`;
    if (problem === undefined) {
      if (leftovers.length > 0 || isServing()) return this.restartTimeouts();
      const groups = model()?.cluster.groups.filter(({ name }) => required.has(name)) ?? [];
      const short = groups.find(({ name, instances }) => instances.filter(isServed).length < required.get(name)!);
      if (short !== undefined && this.progresses(groups, false)) return;
      const reason = short?.state.lastError === undefined ? '' : `${short.state.lastError}; `;
      problem =
        short &&
        `no other node has taken over ${short.name} from node ${withName(nodeId, this.dependencies.log)}: ${reason}see "chorale amf"`;
    }
    this.drain = this.step = undefined;
    done(problem);
  }

  /** Updates the step. Returns false if further waiting is useless. */
  private progresses(groups: readonly Group[], awaitsRing: boolean): boolean {
    const { clock, duty, isSynchronizing } = this.dependencies;
    const now = clock.now();
    const busy = groups.flatMap((group) =>
      this.awaitedUnits(group).flatMap(({ components }) => components.filter(isBusy)),
    );
    if (busy.length > 0) {
      const more = busy.length > 1 ? `, and ${busy.length - 1} more components are busy` : '';
      this.step = `${duty.privateModel === undefined ? '' : 'without a switchover, '}${activityOf(busy[0]!)}${more}`;
      if (!this.seen.has(this.step)) this.deadline = now + Math.max(...busy.map(timeoutOf));
      this.seen.add(this.step);
    }
    if (busy.length > 0 || awaitsRing || isSynchronizing()) this.busyAt = now;
    return now < this.deadline && now - this.busyAt < BLOCKED_MS;
  }

  private awaitedUnits({ units }: Group): readonly Unit[] {
    const own = units.filter(({ node }) => node.state.member === this.dependencies.nodeId);
    const others = units.filter((unit) => !own.includes(unit) && unit.node.isUp && unit.isUnlocked);
    for (const { name, components } of others) if (components.some(isFailed)) this.failed.add(name);
    return others.length > 0 && others.every(({ name }) => this.failed.has(name)) ? own : units;
  }

  private restartTimeouts(): void {
    this.seen.clear();
    this.busyAt = this.dependencies.clock.now();
    this.deadline = this.busyAt + MARGIN_MS;
  }

  /** The SGs of the applications that have anything on this node, and of those that may need a proxy there. */
  private affectedGroups(cluster: Cluster | undefined): Group[] {
    const own = cluster?.nodes.filter(({ state }) => state.member === this.dependencies.nodeId) ?? [];
    const used = own.flatMap(({ units }) => units.filter(isInUse).map(({ group }) => group.application));
    if (used.length === 0) return [];
    return [...new Set([...used, ...cluster!.proxiedApplications])].flatMap(({ groups }) => groups);
  }
}

function isInUse({ assignments, components }: Unit): boolean {
  return assignments.length > 0 || components.some(isAlive);
}

function isBusy({ state }: Component): boolean {
  return state.order !== undefined || state.waits === true || (state.calls.length > 0 && state.owner !== undefined);
}

/** Whether its author has written no SG or SU, so that the application and the node identify it. */
function isPlain({ group, node, configuration }: Unit): boolean {
  return group.isIndependent && group.application.groups.length === 1 && configuration.name === node.configuration.name;
}

function activityOf({ name, configuration, unit, state: { order, calls, attempts } }: Component): string {
  const [call] = calls;
  if (order !== undefined || call === undefined) {
    const actions = { instantiate: 'is starting', terminate: 'is stopping', cleanup: 'is being cleaned up' };
    const action = order === undefined ? 'waits for its next start' : actions[order.kind];
    const activity = isPlain(unit)
      ? `${configuration.name} of ${shortNameOf(unit.group.application)} ${action} on ${unit.node.configuration.name}`
      : `${name} ${action}`;
    return `${activity}${attempts > 0 ? ` after attempt ${attempts}` : ''}`;
  }
  const change = call.ha === 0 ? 'is giving up' : `is becoming ${nameOf(HaState, call.ha).toLowerCase()} for`;
  return `${name} ${change} ${call.works[0]!}`;
}

/** The time after which any order or call of the component has timed out. */
function timeoutOf({ configuration: of, state }: Component): number {
  const limit = (key: AgentTimeout): number => timeoutIn(of, key, state.advice);
  const twoPhases = [of.terminateCallbackTimeout + limit('terminateTimeout'), of.setTimeout + of.quiescingTimeout];
  return (
    MARGIN_MS +
    Math.max(limit('instantiateTimeout'), limit('cleanupTimeout'), of.removeTimeout, of.attemptDelay, ...twoPhases)
  );
}
