import { OcfCode, hasSucceeded, resourceStateOf, type ResourceState } from 'chorale/sdk/agents';
import type { Clock, Logger } from 'chorale/sdk/engine';
import { changedParameters, counterpartsOf, needsRestart } from '../configuration/diff.js';
import { outlastsStop } from '../configuration/resource-type.js';
import type { Action, Resource } from '../configuration/types.js';
import type { Calls, Work } from './calls.js';
import { Instance } from './instance.js';
import type { AgentResult, Migration, Presence } from './types.js';

/** The exit code of a migration that has failed and left the machine running. */
const STILL_RUNNING = 150;

const PRESENCES: Readonly<Record<ResourceState, Presence>> = {
  running: 'running',
  degraded: 'running',
  stopped: 'stopped',
  dead: 'dead',
  partial: 'mixed',
  refused: 'unclear',
  unknown: 'unclear',
};

/** The reason for a failure; undefined for a success. */
export type Failure = string | undefined;

/** The resources of one service on this node, and the order in which their agents are called. */
export class Tree {
  /** The first unclear result of the probe. */
  probeFailure: Failure;
  private root: Instance;

  constructor(
    private readonly service: string,
    root: Resource,
    private readonly calls: Pick<Calls, 'hold' | 'drop' | 'skip'>,
    private readonly clock: Clock,
    private readonly log: Logger,
    private readonly checkSoon: () => void,
  ) {
    this.root = new Instance(root);
  }

  get resource(): Resource {
    return this.root.resource;
  }

  /** The reason why the first non-critical subtree that is stopped was given up. */
  get givenUp(): Failure {
    for (const { givenUp } of this.root.all()) if (givenUp !== undefined) return givenUp;
    return undefined;
  }

  /** Takes the resources for running, except the subtrees that a probe found stopped. */
  adopt(instance = this.root): void {
    if (instance.givenUp !== undefined) return instance.leaveStopped();
    instance.markRunning(this.clock.now());
    this.calls.hold(instance);
    for (const child of instance.children) this.adopt(child);
  }

  dropReferences(): void {
    for (const instance of this.root.all()) this.calls.drop(instance);
  }

  /** Starts a service that is known to be stopped. */
  startAll(): Work<Failure> {
    for (const instance of this.root.all()) instance.isUnstarted = true;
    return this.start();
  }

  /** Starts what is not running, and reconfigures what an update has changed. */
  *start(instance = this.root): Work<Failure> {
    if (instance.givenUp !== undefined) return undefined;
    let failure: Failure;
    if (!instance.isRunning) {
      instance.isRefused = instance.isLeftStopped = instance.isUnstarted = instance.hasExited = false;
      const result = yield { instance, action: 'start', checkSoon: () => this.programDied(instance) };
      instance.isRefused = resourceStateOf(result) === 'refused';
      failure = failureOf(instance, 'start', result);
      if (failure === undefined) instance.markRunning(this.clock.now());
    } else if (instance.needsReconfig)
      failure = failureOf(instance, 'reconfig', yield { instance, action: 'reconfig' });
    instance.needsReconfig = false;
    for (const child of instance.children) failure ??= yield* this.start(child);
    if (failure === undefined || instance.resource.subtree !== 'non-critical') return failure;
    return yield* this.giveUp(instance, failure);
  }

  /** Continues after a failure, so that as little as possible stays behind. */
  *stop(instance = this.root): Work<Failure> {
    const failures: Failure[] = [];
    for (const at of instance.resource.stopOrder) failures.push(yield* this.stop(instance.children[at]));
    const result = yield { instance, action: 'stop' };
    this.calls.drop(instance);
    const isAbsent = result.code === OcfCode.NotInstalled && !instance.isRunning;
    const isRefused = instance.isRefused && resourceStateOf(result) === 'refused';
    if (hasSucceeded('stop', result)) instance.isRunning = false;
    if (!isAbsent && !isRefused && !hasNothingToStop(instance, result) && !(yield* isStillStopped(instance, result)))
      failures.push(failureOf(instance, 'stop', result));
    return failures.find((failure) => failure !== undefined);
  }

  /** Runs the status checks that are due at `now`, and repairs what can be repaired without the rest of the service. */
  *check(now: number, instance = this.root): Work<Failure> {
    if (instance.givenUp !== undefined) return undefined;
    let failure = yield* this.checkOne(instance, now);
    for (const child of instance.children) failure ??= yield* this.check(now, child);
    const { id, subtree, restartLimit } = instance.resource;
    if (failure === undefined || subtree === undefined) return failure;
    // As in the original, a non-critical subtree restarts only if it has a limit.
    const mayRestart = restartLimit ? instance.restarts.take(restartLimit, now) : subtree === 'independent';
    if (!mayRestart) return subtree === 'non-critical' ? yield* this.giveUp(instance, failure) : failure;
    this.log.log('warning', `${this.service}: restarting the subtree of ${id}, because ${failure}`);
    return (yield* this.stop(instance)) ?? (yield* this.start(instance));
  }

  *convalesce(): Work<Failure> {
    for (const instance of this.root.all()) {
      if (instance.givenUp !== undefined) instance.restarts.clear();
      instance.givenUp = undefined;
    }
    return yield* this.start();
  }

  *probe(wasStarted: boolean): Work<Presence> {
    const found = new Map<Instance, Presence>();
    let isUnproven = false;
    let stopSuffices = true;
    for (const instance of this.root.all()) {
      const step = { instance, action: 'status', isProbe: true, checkSoon: () => this.programDied(instance) } as const;
      if (this.calls.skip(step) !== undefined) continue;
      const result = yield step;
      const isMissing = result.code === OcfCode.NotInstalled && result.remains === undefined;
      // After a resource that is stopped, the agent may be missing with that file system. Otherwise it was removed while its resource ran.
      instance.isRunning = isMissing && wasStarted && ![...found.values()].includes('stopped');
      found.set(instance, isMissing && !instance.isRunning ? 'stopped' : PRESENCES[resourceStateOf(result)]);
      instance.isUnstarted = !wasStarted && isDown(found.get(instance)!);
      if (found.get(instance) === 'unclear') {
        this.probeFailure ??= failureOf(instance, 'status', result);
        stopSuffices &&= isErrorOfScript(instance, result);
      }
      // A hypervisor knows its machines, and rgmanager too leaves them running at its start.
      isUnproven ||= result.isUnproven === true && instance.resource.type !== 'vm' && !outlastsStop(instance.resource);
    }
    // A shared resource may run for another service.
    const isOwn = ({ resource }: Instance): boolean => !resource.isShared && !outlastsStop(resource);
    const ownOf = (top: Instance): Presence[] =>
      [...top.all()].filter(isOwn).flatMap((instance) => found.get(instance) ?? []);
    const isStopped = (top: Instance): boolean => ownOf(top).length > 0 && ownOf(top).every(isDown);
    const isRunning = (instance: Instance): boolean => {
      if (instance.resource.subtree === 'non-critical' && isStopped(instance)) {
        instance.givenUp = `${instance.resource.id} was found stopped`;
        return true;
      }
      return (found.get(instance) ?? 'running') === 'running' && instance.children.every(isRunning);
    };
    const own = ownOf(this.root).length > 0 ? ownOf(this.root) : [...found.values()];
    if (own.every(isDown)) return own.includes('dead') ? 'dead' : 'stopped';
    // Until it is adopted or stopped, another service must not take a shared resource away.
    for (const [instance, presence] of found) if (presence === 'running') this.calls.hold(instance);
    if (!own.includes('running') && !own.includes('mixed'))
      return stopSuffices || lacksDependency([...found]) ? 'dependent' : 'unclear';
    if (!isRunning(this.root)) return 'mixed';
    return isUnproven ? 'unproven' : 'running';
  }

  *migrate(target: string): Work<Migration> {
    const instance = this.root;
    const step = { instance, action: 'migrate', target } as const;
    if (this.calls.skip(step) !== undefined || instance.children.length > 0)
      return { ok: false, reason: `${this.service} cannot migrate: relocate it`, isStillRunning: true };
    const result = yield step;
    const reason = failureOf(instance, 'migrate', result);
    if (reason === undefined) return { ok: true };
    if (result.code === STILL_RUNNING || result.code === OcfCode.NotConfigured)
      return { ok: false, reason, isStillRunning: true };
    // A migration whose agent was killed may still complete.
    const isStillRunning = result.code !== undefined && hasSucceeded('status', yield { instance, action: 'status' });
    return { ok: false, reason, isStillRunning };
  }

  /** After a success the tree is `next`, and `start` completes the update. */
  *stopChanged(next: Resource): Work<Failure> {
    const failure = yield* this.stopReplaced(this.root, next);
    if (failure === undefined) this.root = updated(this.root, next);
    return failure;
  }

  private *stopReplaced(instance: Instance, next: Resource | undefined): Work<Failure> {
    if (next === undefined || needsRestart(instance.resource, next)) return yield* this.stop(instance);
    const counterparts = counterpartsOf(instance.resource.children, next.children);
    let failure: Failure;
    for (const at of instance.resource.stopOrder)
      failure ??= yield* this.stopReplaced(instance.children[at]!, next.children[counterparts[at]!]);
    return failure;
  }

  private *checkOne(instance: Instance, now: number): Work<Failure> {
    const { id, actions, failureLimit } = instance.resource;
    const isDue = ({ name, depth, intervalMs }: Action): boolean =>
      name === 'status' &&
      intervalMs > 0 &&
      (instance.hasExited || now - (instance.checkedAt.get(depth) ?? instance.startedAt) >= intervalMs);
    const due = actions.filter(isDue).map((action) => action.depth);
    instance.hasExited = false;
    if (due.length === 0) return undefined;
    const result = yield { instance, action: 'status', depth: Math.max(...due) };
    const failure = failureOf(instance, 'status', result);
    const isDegraded = resourceStateOf(result) === 'degraded';
    if (isDegraded && !instance.isDegraded)
      this.log.log('warning', `${this.service}: ${id} is degraded: ${result.text}`);
    instance.isDegraded = isDegraded;
    // A deep check includes the shallower ones.
    for (const depth of due) instance.checkedAt.set(depth, now);
    if (failure === undefined) return undefined;
    if (failureLimit !== undefined && instance.failures.take(failureLimit, now))
      return void this.log.log('warning', `${this.service}: ignoring a failure within __max_failures: ${failure}`);
    const recover = { instance, action: 'recover' } as const;
    if (this.calls.skip(recover) !== undefined || !hasSucceeded('recover', yield recover)) return failure;
    return void this.log.log('warning', `${this.service}: the agent of ${id} has recovered from a failure: ${failure}`);
  }

  private programDied(instance: Instance): void {
    instance.hasExited = true;
    this.checkSoon();
  }

  private *giveUp(instance: Instance, reason: string): Work<Failure> {
    const { id } = instance.resource;
    this.log.log('error', `${this.service}: stopping the non-critical subtree of ${id}, because ${reason}`);
    instance.givenUp = reason;
    const failure = yield* this.stop(instance);
    if (failure === undefined) instance.leaveStopped();
    return failure;
  }
}

function isDown(presence: Presence): boolean {
  return presence === 'stopped' || presence === 'dead';
}

/**
 * rgmanager ignores the result of a precautionary stop, so its agents fail one freely: `apache` without the file system that has
 * its configuration, and `lvm` while another node has the volume.
 */
function hasNothingToStop({ resource, isUnstarted }: Instance, { code, remains }: AgentResult): boolean {
  return resource.agent.kind === 'rgmanager' && isUnstarted && code !== undefined && remains !== 'found';
}

/**
 * As in rgmanager, a subtree that was given up is stopped again with its service, because an operator may have started it by hand.
 * Many agents fail to stop what does not run, and that must not keep the service from moving.
 */
function* isStillStopped(instance: Instance, stop: AgentResult): Work<boolean> {
  if (!instance.isLeftStopped || hasSucceeded('stop', stop) || stop.remains === 'found') return false;
  return isDown(PRESENCES[resourceStateOf(yield { instance, action: 'status', isProbe: true })]);
}

/** rgmanager starts a script after a stop, without asking its status, so its users' scripts report a stopped program with any code. */
function isErrorOfScript({ resource }: Instance, { code }: AgentResult): boolean {
  return resource.agent.kind === 'rgmanager' && resource.type === 'script' && code === OcfCode.Error;
}

/** Whether the first unclear resource starts after a stopped one. An address counts only as its ancestor, because it holds no files. */
function lacksDependency(found: readonly (readonly [Instance, Presence])[]): boolean {
  const at = found.findIndex(([, presence]) => presence === 'unclear');
  const isNeeded = (one: Instance): boolean => one.resource.type !== 'ip' || [...one.all()].includes(found[at]![0]);
  return found.slice(0, at).some(([one, presence]) => presence === 'stopped' && isNeeded(one));
}

/** Keeps the state of what keeps running. */
function updated(instance: Instance | undefined, next: Resource): Instance {
  if (instance === undefined || needsRestart(instance.resource, next)) return new Instance(next);
  const counterparts = counterpartsOf(next.children, instance.resource.children);
  const { children } = instance;
  const before = new Set(instance.givenUp === undefined ? [] : instance.all());
  instance.children = next.children.map((child, at) => updated(children[counterparts[at]!], child));
  instance.needsReconfig ||= changedParameters(instance.resource, next).length > 0;
  if (instance.givenUp !== undefined) {
    // The change may be the repair of what failed.
    const after = [...instance.all()];
    const isChanged = after.length !== before.size || after.some((one) => one.needsReconfig || !before.has(one));
    if (isChanged || next.subtree !== 'non-critical') instance.givenUp = undefined;
  }
  instance.resource = next;
  return instance;
}

function failureOf({ resource }: Instance, action: string, result: AgentResult): Failure {
  return hasSucceeded(action, result) ? undefined : `${resource.id}: ${result.text}`;
}
