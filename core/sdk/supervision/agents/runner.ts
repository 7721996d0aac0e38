import type { Clock } from '../../../base/clock.js';
import { secretsIn, withoutSecrets } from '../../../base/passwords.js';
import type { ProcessEnd, Processes, RunningProcess } from '../../../base/processes.js';
import type { Store } from '../../../base/store.js';
import { OutputLines } from '../output-lines.js';
import { OcfCode, actionNameOf, agentName, type ActionResult, type ResourceAction } from './agent.js';
import { CheckHistory } from './check-history.js';
import { startGuard, type GuardEvents, type StopGuard } from './guard.js';
import { reasonIn, type Outcome, type Step, type StepResult, type Steps, type Wait } from './steps.js';
import { verifiedStepsOf } from './verification.js';

const MAX_OUTPUT_LENGTH = 256 * 1024;
/** An agent that waits for a dead disk does not exit when it is killed. Its timeout is reported this much later. */
const KILL_WAIT_MS = 2000;
/** The time that the process helper may take to start an action's first program. It does not count against the timeout. */
const LAUNCH_MS = 10_000;
const CHECKS = ['monitor', 'status'];
/** The actions that start no daemon. */
const LEAVE_NOTHING = [...CHECKS, 'stop', 'meta-data', 'validate-all'];

export interface RunningAction {
  /** Kills the agent. Its result is still reported, when it has exited. */
  kill(): void;
}

/** Runs the actions of OCF agents, init scripts and systemd units. The caller runs one action of a resource at a time. */
export class AgentRunner {
  private readonly history: CheckHistory;

  /** With a `store`, `monitor` also confirms the stop of a resource that an earlier daemon has started. */
  constructor(
    private readonly processes: Processes,
    private readonly clock: Clock,
    store?: Store,
  ) {
    this.history = new CheckHistory(store);
  }

  /**
   * Calls `done` exactly once, and never before it returns. A daemon that the agent starts keeps running after the action. A `stop`
   * fails if the kernel, systemd or the agent's `monitor` still finds the resource.
   */
  run(action: ResourceAction, done: (result: ActionResult) => void): RunningAction {
    const steps = verifiedStepsOf(action, this.history.lastCheckOf(action));
    return new Run(this.processes, this.clock, action, steps, (result) => {
      this.history.note(action, result);
      done(result);
    });
  }

  /** @internal Whether this is an init script whose `status` is not known ever to fail. */
  isUnproven(action: ResourceAction): boolean {
    return action.agent.kind === 'lsb' && this.history.lastCheckOf(action) === undefined;
  }

  /**
   * Has `stop` run if the engine stops, the daemon dies or its lease expires. Killing processes does not remove an address, a mount or
   * a systemd unit. Start the resource when the guard is ready, and cancel the guard when the resource has stopped.
   */
  guard(stop: ResourceAction, events: GuardEvents): StopGuard {
    return startGuard(this.processes, stop, events);
  }
}

class Run implements RunningAction {
  private readonly secrets: string[];
  private readonly timer;
  private readonly pause;
  private process: RunningProcess | undefined;
  private phase: 'launching' | 'acting' | 'verifying' = 'launching';
  private output = '';
  private hasTimedOut = false;
  private isKilled = false;
  private isOver = false;

  constructor(
    private readonly processes: Processes,
    clock: Clock,
    private readonly call: ResourceAction,
    private readonly steps: Steps,
    private readonly done: (result: ActionResult) => void,
  ) {
    this.secrets = Object.entries(call.parameters ?? {}).flatMap(([name, value]) => secretsIn(name, value));
    this.timer = clock.timer(() => this.expired());
    this.pause = clock.timer(() => this.advance());
    this.allow(call.timeoutMs + LAUNCH_MS);
    const first = this.steps.next();
    if (first.done === true) clock.timer(() => this.finish(first.value)).start(0);
    else this.take(first.value);
  }

  kill(): void {
    if (this.isOver || this.isKilled) return;
    this.isKilled = true;
    this.timer.start(this.process === undefined ? 0 : KILL_WAIT_MS);
    this.process?.signal('SIGKILL');
  }

  private allow(limitMs: number): void {
    if (this.call.enforceTimeout !== false && !this.isKilled) this.timer.start(limitMs);
  }

  /** The queries that verify an action get a timeout of their own, so that the agent has all of the time that it was told. */
  private started(isQuery: boolean): void {
    const phase = isQuery ? 'verifying' : 'acting';
    if (this.phase === phase || this.phase === 'verifying') return;
    this.phase = phase;
    this.allow(this.call.timeoutMs);
  }

  private expired(): void {
    if (this.isKilled) return this.abort({ signal: 'SIGKILL' }, '');
    this.hasTimedOut = true;
    this.kill();
  }

  private advance(result: StepResult = { exitCode: 0, output: '' }): void {
    if (this.isOver) return;
    const next = this.steps.next(result);
    if (next.done === true) this.finish(next.value, false);
    else if (this.isKilled) this.abort({ signal: 'SIGKILL' }, result.output);
    else this.take(next.value);
  }

  private take(step: Step | Wait): void {
    if ('program' in step) return this.start(step);
    if ('pauseMs' in step) return this.pause.start(step.pauseMs);
    this.processes.end(
      this.call.instance,
      () => this.advance(),
      (reason) => this.finish({ code: OcfCode.Error, remains: 'found', outcome: `failed: ${reason}` }),
      step.graceMs,
    );
  }

  private start({ isQuery, ...command }: Step): void {
    const { call, secrets } = this;
    const decoder = new TextDecoder();
    const lines = new OutputLines((line) => isQuery !== true && call.onLine?.(withoutSecrets(line, secrets)));
    let printed = '';
    const options = {
      // The stop of a shared resource ends the processes of its name, while another service may be checking it.
      name: call.outlives === true && CHECKS.includes(call.action) ? `check of ${call.instance}` : call.instance,
      directory: '/',
      cleanEnvironment: true,
      output: true,
      ...(secrets.length > 0 && { secrets }),
      ...(call.outlives === true && {
        outlives: true,
        abortOnStop: true,
        ownScope: !LEAVE_NOTHING.includes(call.action),
      }),
    };
    this.process = this.processes.start({ ...command, ...options }, (event) => {
      if (this.isOver) return;
      if (event.kind === 'started') return this.started(isQuery === true);
      if (event.kind === 'output') {
        if (printed.length >= MAX_OUTPUT_LENGTH) return;
        printed += decoder.decode(event.bytes, { stream: true });
        return lines.take(event.bytes);
      }
      lines.end();
      this.process = undefined;
      const output = withoutSecrets(printed, secrets).slice(0, MAX_OUTPUT_LENGTH);
      if (isQuery !== true) this.output = output;
      if (event.exitCode === undefined) return this.abort(event, output);
      this.advance({ exitCode: event.exitCode, output });
    });
  }

  private abort({ failure, signal }: ProcessEnd, output: string): void {
    if (failure !== undefined) {
      // Only the agent's own absence proves that nothing runs. The process helper can fail in other ways.
      const isMissing = /^spawn .* ENOENT$/.test(failure);
      const outcome = `could not be started (${failure})${isMissing ? '; install it on this node' : ''}`;
      return this.finish({ code: isMissing ? OcfCode.NotInstalled : OcfCode.Error, outcome, cannotRun: true });
    }
    const how = this.hasTimedOut ? `timed out after ${this.call.timeoutMs / 1000} s` : `was killed by ${signal}`;
    this.finish({ code: OcfCode.Error, outcome: `${how}${reasonIn(output)}` });
  }

  private finish({ outcome, ...result }: Outcome, hasTimedOut = this.hasTimedOut): void {
    if (this.isOver) return;
    this.isOver = true;
    this.timer.stop();
    this.pause.stop();
    const text = `${agentName(this.call.agent)} ${actionNameOf(this.call)} ${outcome}`;
    this.done({ ...result, hasTimedOut, output: this.output, text });
  }
}
