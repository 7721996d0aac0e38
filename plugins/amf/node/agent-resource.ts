import { OcfCode, parseResourceAgent } from 'chorale/sdk/agents';
import type { ActionResult, AgentRunner, ResourceAction, RunningAction, StopGuard } from 'chorale/sdk/agents';
import type { ActionDone, Clock, Logger, Processes, Timer } from 'chorale/sdk/engine';
import type { Component } from '../model/entities.js';

/** With these an agent has refused to do anything. */
const REFUSALS: readonly number[] = [OcfCode.InvalidArgument, OcfCode.NotInstalled, OcfCode.NotConfigured];

interface Dependencies {
  readonly runner: AgentRunner;
  readonly processes: Processes;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Starts, monitors and stops one component through its agent, one action at a time. */
export class AgentResource {
  /** A start has begun, and no stop has succeeded since. */
  wasStarted = false;
  private wasRefused = false;
  /** Changes with each interruption, after which the callbacks of earlier work do nothing. */
  private epoch = 0;
  private action: RunningAction | undefined;
  /** Work that waits for a killed action to exit. */
  private next: (() => void) | undefined;
  private guard: StopGuard | undefined;
  private watch: { stop(): void } | undefined;
  private readonly timer: Timer;
  private expired: () => void = () => undefined;
  /** The name of its processes, and OCF_RESOURCE_INSTANCE. Agents put it into file names. */
  private readonly instance: string;

  constructor(
    /** Replaced when a new configuration changes only its timeouts. */
    public component: Component,
    private readonly environment: Readonly<Record<string, string>>,
    private readonly dependencies: Dependencies,
  ) {
    this.instance = component.name
      .split(',')
      .map((part) => part.slice(part.indexOf('=') + 1))
      .reverse()
      .join(',');
    this.timer = dependencies.clock.timer(() => this.expired());
  }

  /** `failed` is called at most once, after a successful start. */
  start(done: ActionDone, failed: (cause: string) => void): void {
    const { instantiateTimeout, cleanupTimeout } = this.component.configuration;
    this.interrupt(false);
    let report = (cause: string): unknown => done(false, cause);
    const fail = this.current((cause: string) => {
      this.interrupt(false);
      report(cause);
    });
    const started = (result: ActionResult): void => {
      this.wasRefused = REFUSALS.includes(result.code);
      if (result.code !== OcfCode.Success) return fail(result.text);
      report = failed;
      this.monitor(result.pid, fail);
      done(true);
    };
    this.wasStarted = true;
    this.wasRefused = false;
    this.guard?.cancel();
    this.guard = this.dependencies.runner.guard(this.callOf('stop', cleanupTimeout), {
      ready: this.current(() => {
        this.timer.stop();
        this.run(this.callOf('start', instantiateTimeout), started);
      }),
      ended: () => fail('the process that would stop it after a failure of the daemon has ended'),
    });
    this.after(instantiateTimeout, () =>
      fail('the process that would stop it after a failure of the daemon does not start'),
    );
  }

  /** Unless `isGentle`, its processes are killed first. Those that the agent leaves are killed in any case. */
  stop(isGentle: boolean, done: ActionDone): void {
    const { terminateTimeout, cleanupTimeout } = this.component.configuration;
    const timeoutMs = isGentle ? terminateTimeout : cleanupTimeout;
    this.interrupt(false);
    const stopped = (): void =>
      this.endProcesses(done, () => {
        this.wasStarted = false;
        this.guard?.cancel();
        done(true);
      });
    const stop = (): void =>
      this.run(this.callOf('stop', timeoutMs), ({ code, text }) =>
        code === OcfCode.Success || code === OcfCode.NotRunning ? stopped() : done(false, text),
      );
    // An agent that is not installed or not configured here fails every action, which must not block the failover.
    const probe = (): void =>
      this.run(this.callOf('monitor', timeoutMs), ({ code }) =>
        code === OcfCode.NotRunning || REFUSALS.includes(code) ? stopped() : stop(),
      );
    const begin = this.wasStarted && !this.wasRefused ? stop : probe;
    if (isGentle) begin();
    else this.endProcesses(done, begin);
  }

  /** Ends the monitoring and the action in progress. With `kills`, all its processes are killed too. */
  interrupt(kills: boolean): void {
    this.epoch++;
    this.next = undefined;
    this.timer.stop();
    this.watch?.stop();
    this.action?.kill();
    if (kills) this.dependencies.processes.end(this.instance, () => undefined);
  }

  /** `pid` is the main process of a systemd unit, whose exit needs no check to be noticed. */
  private monitor(pid: number | undefined, fail: (cause: string) => void): void {
    const { monitorInterval: intervalMs, monitorTimeout } = this.component.configuration.agent!;
    if (intervalMs === 0) return;
    const check = (): void => {
      this.timer.stop();
      this.watch?.stop();
      this.run({ ...this.callOf('monitor', monitorTimeout), intervalMs }, (result) => {
        if (result.code !== OcfCode.Success) fail(result.text);
        // A unit can stay active without the process that it has reported.
        else this.monitor(hasExited && result.pid === pid ? undefined : result.pid, fail);
      });
    };
    let hasExited = false;
    const exited = (): void => {
      hasExited = true;
      check();
    };
    this.after(intervalMs, check);
    if (pid !== undefined) this.watch = this.dependencies.processes.watch(pid, 0, this.current(exited));
  }

  private endProcesses(done: ActionDone, then: () => void): void {
    const { cleanupTimeout } = this.component.configuration;
    const fail = this.current((cause: string) => {
      this.interrupt(false);
      done(false, cause);
    });
    const ended = (): void => {
      this.timer.stop();
      then();
    };
    this.after(cleanupTimeout, () => fail(`its processes have not exited after ${cleanupTimeout} ms`));
    this.dependencies.processes.end(this.instance, this.current(ended), fail);
  }

  private run(call: ResourceAction, then: (result: ActionResult) => unknown): void {
    if (this.action !== undefined) {
      this.next = () => this.run(call, then);
      return;
    }
    const take = this.current(then);
    this.action = this.dependencies.runner.run(call, (result) => {
      const { next } = this;
      this.action = this.next = undefined;
      take(result);
      next?.();
    });
  }

  private after(delayMs: number, action: () => void): void {
    this.expired = action;
    this.timer.start(delayMs);
  }

  /** Wraps a callback so that it does nothing after the next interruption. */
  private current<A extends unknown[]>(callback: (...values: A) => unknown): (...values: A) => void {
    const { epoch } = this;
    return (...values) => void (epoch === this.epoch && callback(...values));
  }

  private callOf(action: string, timeoutMs: number): ResourceAction {
    const { name, configuration } = this.component;
    const severity = action === 'monitor' ? 'debug' : 'info';
    return {
      agent: parseResourceAgent(configuration.agent!.name),
      instance: this.instance,
      action,
      parameters: configuration.agent!.parameters,
      environment: { ...configuration.environment, ...this.environment },
      timeoutMs,
      onLine: (line) => this.dependencies.log.log(severity, `${name}: ${line}`),
    };
  }
}
