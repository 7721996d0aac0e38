import {
  hasSucceeded,
  parseResourceAgent,
  resourceStateOf,
  type ActionResult,
  type AgentRunner,
  type ResourceAction,
  type RunningAction,
  type StopGuard,
} from 'chorale/sdk/agents';
import { doubtOf, type AgentAdvice, type ProgramDoubt, type ProgramState } from 'chorale/sdk/internal';
import type { ActionDone, Clock, Logger, Processes } from 'chorale/sdk/engine';
import { timeoutIn } from '../configuration/agents.js';
import type { AgentTimeout } from '../configuration/types.js';
import { Resource, type Definition } from './resource.js';

/** The least time that the process helper gets, which may have to start first. */
const HELPER_TIMEOUT_MS = 10_000;
/** A program may need a moment after its start until it passes a check. */
const FIRST_CHECKS = 5;
const FIRST_CHECK_PAUSE_MS = 1000;

interface Dependencies {
  readonly runner: AgentRunner;
  readonly advice: AgentAdvice;
  readonly processes: Processes;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called after a successful start. */
  failed(component: string, life: number, cause: string): void;
  doubted(component: string, life: number, doubt: ProgramDoubt | undefined): void;
  /** A probe has changed `evidence`. */
  probed(): void;
}

/** The name under which a component's agent runs. */
export function processNameOf({ name }: { readonly name: string }): string {
  return name
    .split(',')
    .map((part) => part.slice(part.indexOf('=') + 1))
    .reverse()
    .join(',');
}

/** Starts, monitors and stops one component through its agent, one action at a time. */
export class AgentResource extends Resource {
  private wasRefused = false;
  private isDegraded = false;
  private isFrozen = false;
  /** Counts the freezes that have ended. A check that overlaps one proves nothing. */
  private freezes = 0;
  /** Its recurring check, from its start until the next interruption. An interval of 0 means that none is due. */
  private checks: { readonly intervalMs: number; run(): void } | undefined;
  /** Repeats the report of a failure, which the cluster ignores during a freeze. */
  private reportAgain: (() => void) | undefined;
  private action: { readonly name: string; readonly running: RunningAction } | undefined;
  /** Work that waits for the action to end. */
  private next: (() => void) | undefined;
  private guard: StopGuard | undefined;
  private watch: { stop(): void } | undefined;
  /** The program that its start has left in the background. */
  private following: { stop(): void } | undefined;
  private program: ProgramState | undefined;
  private doubt: ProgramDoubt | undefined;
  /** The name of its processes. It is also OCF_RESOURCE_INSTANCE, unless the component's environment has one. */
  private readonly instance: string;

  constructor(
    definition: Definition,
    private readonly dependencies: Dependencies,
  ) {
    super(definition, dependencies.clock);
    this.instance = processNameOf(definition);
  }

  get drainTimeoutMs(): number {
    const [terminateMs, cleanupMs] = [this.timeoutOf('terminateTimeout'), this.timeoutOf('cleanupTimeout')];
    return Math.max(this.timeoutOf('instantiateTimeout'), terminateMs, cleanupMs) + terminateMs + cleanupMs;
  }

  start(done: ActionDone): void {
    this.withAdvice(() => this.startGuarded(done));
  }

  private startGuarded(done: ActionDone): void {
    const { name, life } = this.definition;
    const instantiateTimeout = this.timeoutOf('instantiateTimeout');
    let report = (cause: string): unknown => done(false, cause);
    const fail = this.current((cause: string) => {
      this.isHealthy = false;
      this.interrupt();
      this.abortStart();
      report(cause);
    });
    const started = (result: ActionResult): void => {
      if (!hasSucceeded('start', result)) return void fail(result.text);
      report = (cause) => {
        this.reportAgain = () => this.dependencies.failed(name, life, cause);
        this.reportAgain();
      };
      this.isHealthy = true;
      this.monitor(result.pid, fail);
      this.follow(fail);
      done(true);
    };
    this.guard = this.dependencies.runner.guard(this.callOf('stop', this.timeoutOf('cleanupTimeout')), {
      ready: this.current(() => {
        this.timer.stop();
        this.run(this.callOf('start', instantiateTimeout), (result) => {
          if (this.trial !== undefined && hasSucceeded('start', result)) this.confirmStart(result, started);
          else started(result);
        });
      }),
      ended: () => fail('the process that would stop it after a failure of the daemon has ended'),
    });
    this.after(Math.max(instantiateTimeout, HELPER_TIMEOUT_MS), () =>
      fail('the process that would stop it after a failure of the daemon does not start'),
    );
  }

  /** The agent's check decides whether the program has failed, unless it always succeeds. */
  private follow(fail: (cause: string) => void): void {
    const { runner, processes } = this.dependencies;
    const check = this.callOf('monitor', 0);
    if (check.agent.kind === 'systemd') return;
    const isChecked = !runner.isUnproven(check);
    this.following = processes.follow?.({ name: this.instance, startCommand: [check.agent.path] }, (state) => {
      const isNew = state.kind !== this.program?.kind;
      this.program = state;
      this.setDoubt(doubtOf(state, isChecked));
      if (state.kind !== 'dead' || this.intervalMs === 0) return;
      if (!isChecked) fail(state.text);
      // After an orderly stop, an early check could fall into a slow restart that the regular one would miss.
      else if (isNew && state.hasCrashed === true) this.checks?.run();
    });
  }

  /** An OCF agent knows its program best. The `status` of many init scripts only looks for a lock file, so that doubt remains. */
  private checkPassed(): void {
    if (this.program?.kind !== 'dead' || this.callOf('monitor', 0).agent.kind !== 'ocf') return;
    this.following?.stop();
    this.setDoubt(undefined);
  }

  private setDoubt(doubt: ProgramDoubt | undefined): void {
    if (doubt?.text !== this.doubt?.text) this.dependencies.doubted(this.definition.name, this.definition.life, doubt);
    this.doubt = doubt;
  }

  private get trial() {
    return this.definition.configuration.agent!.trial;
  }

  /** On trial, a start counts only if a check passes too, because a wrong parameter may concern only the checks. */
  private confirmStart(start: ActionResult, then: (result: ActionResult) => void, left = FIRST_CHECKS): void {
    const { monitorInterval: intervalMs } = this.definition.configuration.agent!;
    if (intervalMs === 0) return then(start);
    this.run({ ...this.callOf('monitor', this.timeoutOf('monitorTimeout')), intervalMs }, (check) => {
      if (hasSucceeded('monitor', check) || check.hasTimedOut || left === 1) then(check);
      else this.after(FIRST_CHECK_PAUSE_MS, () => this.confirmStart(start, then, left - 1));
    });
  }

  /** A gentle stop waits for the action in progress; any other kills it and its processes. Those that the agent leaves are killed too. */
  stop(isGentle: boolean, done: ActionDone): void {
    this.isHealthy = false;
    const run = (action: string, then: (result: ActionResult) => unknown): void =>
      this.run(this.callOf(action, this.timeoutOf(isGentle ? 'terminateTimeout' : 'cleanupTimeout')), then);
    const stopped = (): void =>
      this.endProcesses(done, () => {
        this.guard?.cancel();
        done(true);
      });
    const stop = (): void =>
      run('stop', (result) => {
        if (hasSucceeded('stop', result)) return stopped();
        const isFound = resourceStateOf(result) === 'partial';
        if (isFound && this.evidence !== 'recorded') this.adopt();
        if (this.evidence === 'unprobed') this.clear();
        if (isFound || !(this.isInherited || this.trial) || this.evidence === 'none') return done(false, result.text);
        // The guard may have stopped it already, and the second stop of some scripts fails. On trial, the
        // parameter that has failed the start may fail the stop too.
        run('monitor', (check) => (resourceStateOf(check) === 'stopped' ? stopped() : done(false, result.text)));
      });
    const probe = (): void =>
      run('monitor', (result) => {
        if (this.mustSpare(result))
          return done(false, `it may be active already, and only --take-over stops it: ${result.text}`);
        return this.needsStop(result) ? stop() : stopped();
      });
    const begin = (): void =>
      this.withAdvice(() => (this.evidence === 'recorded' && !this.wasRefused ? stop() : probe()));
    if (isGentle) return begin();
    this.action?.running.kill();
    this.endProcesses(done, begin);
  }

  drain(isGentle: boolean, done: ActionDone): void {
    this.stop(isGentle, done);
  }

  override kill(): void {
    this.action?.running.kill();
    this.dependencies.processes.end(this.instance, () => undefined);
  }

  override abortStart(): void {
    if (this.action?.name === 'start') this.action.running.kill();
  }

  override updateChecks(isFrozen: boolean): void {
    if (this.isFrozen && !isFrozen) {
      this.freezes++;
      this.reportAgain?.();
      // A loss of quorum suspends the checks too, and the merge that ends it drops what this node has reported meanwhile.
      if (this.program !== undefined) this.dependencies.doubted(this.definition.name, this.definition.life, this.doubt);
    }
    this.isFrozen = isFrozen;
    // A check that is running takes the new settings when it ends.
    if (this.checks?.intervalMs !== this.intervalMs) this.checks?.run();
  }

  private get intervalMs(): number {
    return this.isFrozen ? 0 : this.definition.configuration.agent!.monitorInterval;
  }

  /** Also ends the monitoring. */
  override interrupt(): void {
    super.interrupt();
    this.next = this.checks = this.reportAgain = this.program = this.doubt = undefined;
    this.following?.stop();
    this.watch?.stop();
    if (this.action?.name === 'monitor') this.action.running.kill();
  }

  private withAdvice(then: () => void): void {
    const { name, advised } = this.definition.configuration.agent!;
    if (advised === undefined || this.advice !== undefined) return then();
    const proceed = this.current(then);
    this.dependencies.advice.read(parseResourceAgent(name), (advice) => {
      this.advice = advice;
      proceed();
    });
  }

  private timeoutOf(key: AgentTimeout): number {
    return timeoutIn(this.definition.configuration, key, this.advice);
  }

  /** The operator has not asked for the stop of a copy that the cluster did not start. */
  private mustSpare(probe: ActionResult): boolean {
    if (this.trial?.spares !== true || this.evidence !== 'none') return false;
    return !['stopped', 'dead', 'refused'].includes(resourceStateOf(probe));
  }

  private needsStop(probe: ActionResult): boolean {
    const state = resourceStateOf(probe);
    // An agent that is not installed or not configured here fails every action, which must not block the failover.
    if (state === 'stopped' || (state === 'refused' && this.evidence !== 'assigned')) return false;
    if (this.evidence === 'recorded') return true;
    if (this.evidence === 'assigned' || state === 'partial' || hasSucceeded('monitor', probe)) this.adopt();
    // Workers of a dead program may live on, so the other nodes wait for this one stop.
    else if (state !== 'dead') this.clear();
    return true;
  }

  private adopt(): void {
    this.evidence = 'recorded';
    this.isInherited = true;
    this.dependencies.probed();
  }

  private clear(): void {
    this.evidence = 'none';
    this.guard?.cancel();
    this.dependencies.probed();
  }

  /** `pid` is the main process of a systemd unit, whose exit needs no check to be noticed. */
  private monitor(pid: number | undefined, fail: (cause: string) => void): void {
    const check = (): void => {
      this.timer.stop();
      this.watch?.stop();
      this.checks = undefined;
      if (this.intervalMs === 0) return this.monitor(undefined, fail);
      this.withAdvice(run);
    };
    const run = (): void => {
      const { intervalMs, freezes } = this;
      this.run({ ...this.callOf('monitor', this.timeoutOf('monitorTimeout')), intervalMs }, (result) => {
        if (this.isFrozen || this.freezes !== freezes) return check();
        const isDegraded = resourceStateOf(result) === 'degraded';
        if (isDegraded && !this.isDegraded)
          this.dependencies.log.log('warning', `${this.definition.name}: ${result.text}`);
        this.isDegraded = isDegraded;
        if (!hasSucceeded('monitor', result)) return fail(result.text);
        this.checkPassed();
        // A unit can stay active without the process that it has reported.
        this.monitor(hasExited && result.pid === pid ? undefined : result.pid, fail);
      });
    };
    let hasExited = false;
    const exited = (): void => {
      hasExited = true;
      check();
    };
    const { intervalMs } = this;
    this.checks = { intervalMs, run: check };
    if (intervalMs === 0) return;
    this.after(intervalMs, check);
    if (pid !== undefined) this.watch = this.dependencies.processes.watch(pid, 0, this.current(exited));
  }

  private endProcesses(done: ActionDone, then: () => void): void {
    const timeoutMs = Math.max(this.timeoutOf('cleanupTimeout'), HELPER_TIMEOUT_MS);
    const fail = this.current((cause: string) => {
      this.interrupt();
      done(false, cause);
    });
    const ended = (): void => {
      this.timer.stop();
      then();
    };
    this.after(timeoutMs, () => fail(`its processes have not exited after ${timeoutMs} ms`));
    this.dependencies.processes.end(this.instance, this.current(ended), fail);
  }

  private run(call: ResourceAction, then: (result: ActionResult) => unknown): void {
    if (this.action !== undefined) {
      this.next = () => this.run(call, then);
      return;
    }
    const take = this.current(then);
    const running = this.dependencies.runner.run(call, (result) => {
      if (call.action === 'start') this.wasRefused = resourceStateOf(result) === 'refused';
      const { next } = this;
      this.action = this.next = undefined;
      take(result);
      next?.();
    });
    this.action = { name: call.action, running };
  }

  private callOf(action: string, timeoutMs: number): ResourceAction {
    const { name, configuration, environment } = this.definition;
    const severity = action === 'monitor' ? 'debug' : 'info';
    return {
      agent: parseResourceAgent(configuration.agent!.name),
      instance: this.instance,
      action,
      parameters: configuration.agent!.parameters,
      environment,
      timeoutMs,
      onLine: (line) => this.dependencies.log.log(severity, `${name}: ${line}`),
    };
  }
}
