import type { ProgramDoubt } from 'chorale/sdk/internal';
import { turnsOf, type Clock, type Logger, type Timer } from 'chorale/sdk/engine';
import { EMPTY_CONFIGURATION, type Resource, type RmSettings, type Service } from '../configuration/types.js';
import { Calls, type Work } from './calls.js';
import { Operations } from './operations.js';
import { Tree, type Failure } from './tree.js';
import type { Migration, Outcome, Presence, ResourceAgents, RunnerEvents } from './types.js';

const CANCELLED = 'the service is being stopped';
const NOT_RUNNING = 'the service is not running on this node';

interface LocalService {
  readonly name: string;
  readonly operations: Operations;
  readonly poll: Timer;
  /** Present while something may be running. */
  tree?: Tree | undefined;
  /** Only a service that is `running` is checked. `unsure`: it was probed, is starting or stopping, or has failed. */
  phase: 'unsure' | 'running' | 'updating';
  /** As last reported. */
  isPartial: boolean;
  /** The callers of a stop that has not ended. */
  stoppers?: ((outcome: Outcome) => void)[] | undefined;
}

/**
 * Runs the trees of services on one node. It decides nothing about placement or recovery policy.
 * The operations of a service run one after another. Each calls `done` exactly once, and never before it has returned.
 */
export class LocalRunner {
  private readonly calls: Calls;
  private readonly services = new Map<string, LocalService>();
  private readonly frozen = new Set<string>();
  private readonly probeFailures = new Map<string, string>();
  private pollMs = EMPTY_CONFIGURATION.statusPollMs;
  private isClosed = false;

  constructor(
    private readonly agents: ResourceAgents,
    private readonly clock: Clock,
    private readonly log: Logger,
    private readonly events: RunnerEvents,
    private readonly turns = turnsOf({ clock }),
  ) {
    this.calls = new Calls(agents, clock, log);
  }

  /** The resources whose check has exceeded a timeout that is not enforced. */
  get overdueChecks(): string[] {
    return [...this.calls.overdue].map(({ instance }) => instance.resource.id);
  }

  /** For each running service that has one: the gravest reason why a program of it may not be running. */
  get doubts(): [string, ProgramDoubt][] {
    const doubts = new Map<string, ProgramDoubt>();
    const visit = (name: string, resource: Resource): void => {
      const doubt = this.agents.doubtAbout?.(resource);
      if (doubt && !doubts.get(name)?.hasEnded) doubts.set(name, { ...doubt, text: `${resource.id}: ${doubt.text}` });
      for (const child of resource.children) visit(name, child);
    };
    for (const { name, phase, tree } of this.services.values()) if (phase === 'running') visit(name, tree!.resource);
    return [...doubts];
  }

  configure({ statusPollMs, statusChildMax }: Pick<RmSettings, 'statusPollMs' | 'statusChildMax'>): void {
    const isChanged = statusPollMs !== this.pollMs;
    this.pollMs = statusPollMs;
    this.calls.checks.resize(statusChildMax);
    for (const { poll } of this.services.values()) if (isChanged && poll.running) poll.start(statusPollMs);
  }

  /** Finds out what runs, and changes nothing. If the service `wasStarted` here, a missing agent proves nothing. */
  probe(service: Service, done: (presence: Presence) => void, wasStarted = false): void {
    const local = this.local(service.name);
    const tree = this.treeOf(service);
    const finish = (presence: Presence): void => {
      if (local.phase !== 'unsure') tree.dropReferences();
      else this.replace(local, presence === 'stopped' ? undefined : tree);
      if (tree.probeFailure === undefined) this.probeFailures.delete(service.name);
      else this.probeFailures.set(service.name, tree.probeFailure);
      done(presence);
    };
    this.add(
      local,
      () => tree.probe(wasStarted),
      finish,
      () => done('unclear'),
    );
  }

  /** The resource whose last probe was unclear, with its agent's result. */
  probeFailureOf(name: string): string | undefined {
    return this.probeFailures.get(name);
  }

  /** Begins to check a service that already runs: after a probe, or after a migration to this node. */
  adopt(service: Service): void {
    const local = this.local(service.name);
    this.inTurn(local, () => {
      if (local.phase !== 'unsure') return;
      const isProbed = JSON.stringify(local.tree?.resource) === JSON.stringify(service.root);
      if (!isProbed) this.replace(local, this.treeOf(service));
      local.tree!.adopt();
      local.phase = 'running';
      this.reportPartial(local);
    });
  }

  /** Checks begin after a success. After a failure, parts may run: call `stop`. */
  start(service: Service, done: (outcome: Outcome) => void): void {
    const local = this.local(service.name);
    const work = (): Work<Failure> => {
      this.replace(local, this.treeOf(service));
      return local.tree!.startAll();
    };
    this.change(local, work, 'running', done);
  }

  /**
   * Waits for the service's running action up to its timeout, or kills it if `isUrgent`. Then it fails the waiting operations, and stops
   * the whole tree. A stop that is already running is joined.
   * A service that was started or adopted is stopped with the tree that it runs with.
   */
  stop(service: Service, done: (outcome: Outcome) => void, isUrgent = false): void {
    const local = this.local(service.name);
    const isJoined = local.stoppers !== undefined;
    const stoppers = (local.stoppers ??= []);
    stoppers.push(done);
    if (!isJoined)
      local.operations.add({
        kind: 'stop',
        work: () => (local.tree ??= this.treeOf(service)).stop(),
        done: (failure) => {
          this.replace(local, undefined);
          local.stoppers = undefined;
          for (const stopper of stoppers) stopper(outcomeOf(failure));
        },
        cancelled: () => undefined,
      });
    local.operations.cancel(isUrgent);
  }

  /** Ends the checks of a service and leaves it running. */
  release(name: string): void {
    const local = this.local(name);
    this.inTurn(local, () => this.replace(local, undefined));
  }

  /** A frozen service is not checked. */
  freeze(name: string, isFrozen: boolean): void {
    if (!isFrozen) return void this.frozen.delete(name);
    this.frozen.add(name);
    this.services.get(name)?.operations.interruptCheck();
  }

  /** Starts the non-critical subtrees that were given up. The rest keeps running whatever the outcome. */
  convalesce(name: string, done: (outcome: Outcome) => void): void {
    const local = this.local(name);
    const finish = (failure: Failure): void => {
      const outcome = outcomeOf(failure ?? local.tree!.givenUp);
      if (local.phase === 'running') this.checked(local, failure);
      done(outcome);
    };
    const work = (): Work<Failure> => (local.phase === 'running' ? local.tree!.convalesce() : just(NOT_RUNNING));
    this.add(local, work, finish, () => done(outcomeOf(CANCELLED)));
  }

  /** After a success the service is released here; the target adopts it. */
  migrate(name: string, target: string, done: (migration: Migration) => void): void {
    const local = this.local(name);
    const failed = (reason: string): Migration => ({ ok: false, reason, isStillRunning: false });
    const work = (): Work<Migration> =>
      local.phase === 'running' ? local.tree!.migrate(target) : just(failed(NOT_RUNNING));
    const finish = (migration: Migration): void => {
      if (migration.ok) this.replace(local, undefined);
      else if (!migration.isStillRunning) local.phase = 'unsure';
      done(migration);
    };
    this.add(local, work, finish, () => done(failed(CANCELLED)));
  }

  /** The first phase of an update: stops what `next` removes or changes. Checks pause. A failure is a failed stop. */
  stopChanged(next: Service, done: (outcome: Outcome) => void): void {
    const local = this.local(next.name);
    const work = (): Work<Failure> => local.tree?.stopChanged(next.root) ?? just(undefined);
    this.change(local, work, 'updating', done);
  }

  /** The second phase: starts what is new or changed, and reconfigures. After a failure, call `stop`. */
  startChanged(name: string, done: (outcome: Outcome) => void): void {
    const local = this.local(name);
    const work = (): Work<Failure> => (local.phase === 'unsure' ? just(NOT_RUNNING) : local.tree!.start());
    this.change(local, work, 'running', done);
  }

  /** Stops all timers; no callback follows. Running agents are left alone. */
  close(): void {
    this.isClosed = true;
    this.calls.close();
    for (const { operations, poll } of this.services.values()) {
      operations.close();
      poll.stop();
    }
  }

  private local(name: string): LocalService {
    const known = this.services.get(name);
    if (known !== undefined) return known;
    const operations = new Operations(this.calls, this.turns, () => this.idle(local));
    const poll = this.clock.timer(() => this.check(local));
    const local: LocalService = { name, operations, poll, phase: 'unsure', isPartial: false };
    this.services.set(name, local);
    return local;
  }

  private idle(local: LocalService): void {
    if (local.phase !== 'running' || this.isClosed) local.poll.stop();
    else if (!local.poll.running) local.poll.start(this.pollMs);
    if (local.tree === undefined) this.services.delete(local.name);
  }

  private treeOf({ name, root }: Service): Tree {
    return new Tree(name, root, this.calls, this.clock, this.log, () => {
      const poll = this.services.get(name)?.poll;
      if (poll?.running === true) poll.start(0);
    });
  }

  private replace(local: LocalService, tree: Tree | undefined): void {
    local.tree?.dropReferences();
    local.tree = tree;
    local.phase = 'unsure';
    local.isPartial = false;
  }

  private add<T>(local: LocalService, work: () => Work<T>, done: (result: T) => void, cancelled: () => void): void {
    if (this.isClosed) return;
    local.operations.add({ kind: 'other', work, done, cancelled });
    local.operations.interruptCheck();
  }

  private inTurn(local: LocalService, act: () => void): void {
    this.add(
      local,
      () => just(undefined),
      act,
      () => undefined,
    );
  }

  /** Work that starts or stops resources, and leads to `phase` if it succeeds. */
  private change(
    local: LocalService,
    work: () => Work<Failure>,
    phase: 'running' | 'updating',
    done: (outcome: Outcome) => void,
  ): void {
    const finish = (failure: Failure): void => {
      // An update does not revive a service that has failed or does not run.
      const isIdle = phase === 'updating' && local.phase === 'unsure';
      local.phase = failure === undefined && !isIdle ? phase : 'unsure';
      done(outcomeOf(failure));
      this.reportPartial(local);
    };
    this.add(local, work, finish, () => done(outcomeOf(CANCELLED)));
  }

  private check(local: LocalService): void {
    if (!local.operations.isIdle) return;
    if (this.frozen.has(local.name)) return local.poll.start(this.pollMs);
    local.operations.add({
      kind: 'check',
      work: () => local.tree!.check(this.clock.now()),
      done: (failure) => this.checked(local, failure),
      cancelled: () => this.reportPartial(local),
    });
  }

  private checked(local: LocalService, failure: Failure): void {
    if (failure === undefined) return this.reportPartial(local);
    local.phase = 'unsure';
    this.events.failed(local.name, failure);
  }

  private reportPartial(local: LocalService): void {
    if (local.phase !== 'running' || local.stoppers !== undefined || this.isClosed) return;
    const isPartial = local.tree!.givenUp !== undefined;
    if (isPartial === local.isPartial) return;
    local.isPartial = isPartial;
    this.events.partial(local.name, isPartial);
  }
}

function outcomeOf(reason: Failure): Outcome {
  return reason === undefined ? { ok: true } : { ok: false, reason };
}

function* just<T>(result: T): Work<T> {
  yield* [];
  return result;
}
