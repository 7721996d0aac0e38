import type { Clock } from '../../base/clock.js';
import { isSecretParameter, withoutSecrets } from '../../base/passwords.js';
import type { ProcessEnd, Processes, RunningProcess } from '../../base/processes.js';
import { OutputLines } from '../output-lines.js';
import { OcfCode, agentName } from './agent.js';
import type { ActionResult, ResourceAction } from './agent.js';
import { startGuard } from './guard.js';
import type { GuardEvents, StopGuard } from './guard.js';
import { stepsOf } from './scripts.js';
import { reasonIn } from './steps.js';
import type { Outcome, Step, Steps } from './steps.js';

const MAX_OUTPUT_LENGTH = 256 * 1024;
/** An agent that waits for a dead disk does not exit when it is killed. Its timeout is reported this much later. */
const KILL_WAIT_MS = 2000;
/** The actions that start no daemon. */
const LEAVE_NOTHING = ['monitor', 'status', 'stop', 'meta-data', 'validate-all'];

export interface RunningAction {
  /** Kills the agent. Its result is still reported, when it has exited. */
  kill(): void;
}

/** Runs the actions of OCF agents, init scripts and systemd units. The caller runs one action of a resource at a time. */
export class AgentRunner {
  constructor(
    private readonly processes: Processes,
    private readonly clock: Clock,
  ) {}

  /** Calls `done` exactly once, and never before it returns. A daemon that the agent starts keeps running after the action. */
  run(action: ResourceAction, done: (result: ActionResult) => void): RunningAction {
    return new Run(this.processes, this.clock, action, done);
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
  private readonly steps: Steps;
  private readonly secrets: string[];
  private readonly timer;
  private process: RunningProcess | undefined;
  private output = '';
  private hasTimedOut = false;
  private isKilled = false;
  private isOver = false;

  constructor(
    private readonly processes: Processes,
    clock: Clock,
    private readonly call: ResourceAction,
    private readonly done: (result: ActionResult) => void,
  ) {
    this.steps = stepsOf(call);
    this.secrets = Object.entries(call.parameters ?? {}).flatMap(([name, value]) =>
      isSecretParameter(name) && value !== '' ? [value] : [],
    );
    this.timer = clock.timer(() => this.expired());
    if (call.enforceTimeout !== false) this.timer.start(call.timeoutMs);
    const first = this.steps.next();
    if (first.done === true) clock.timer(() => this.finish(first.value)).start(0);
    else this.start(first.value);
  }

  kill(): void {
    if (this.isOver || this.isKilled) return;
    this.isKilled = true;
    this.timer.start(KILL_WAIT_MS);
    this.process?.signal('SIGKILL');
  }

  private expired(): void {
    if (this.isKilled) return this.abort({ signal: 'SIGKILL' }, '');
    this.hasTimedOut = true;
    this.kill();
  }

  private start({ isQuery, ...command }: Step): void {
    const { call, secrets } = this;
    const decoder = new TextDecoder();
    const lines = new OutputLines((line) => isQuery !== true && call.onLine?.(withoutSecrets(line, secrets)));
    let printed = '';
    const options = {
      name: call.instance,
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
      if (this.isOver || event.kind === 'started') return;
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
      const next = this.steps.next({ exitCode: event.exitCode, output });
      if (next.done === true) return this.finish(next.value, false);
      if (this.isKilled) this.abort({ signal: 'SIGKILL' }, output);
      else this.start(next.value);
    });
  }

  private abort({ failure, signal }: ProcessEnd, output: string): void {
    if (failure !== undefined) {
      // Only the agent's own absence proves that nothing runs. The process helper can fail in other ways.
      const isMissing = /^spawn .* ENOENT$/.test(failure);
      const outcome = `could not be started (${failure})${isMissing ? '; install it on this node' : ''}`;
      return this.finish({ code: isMissing ? OcfCode.NotInstalled : OcfCode.Error, outcome });
    }
    const how = this.hasTimedOut ? `timed out after ${this.call.timeoutMs / 1000} s` : `was killed by ${signal}`;
    this.finish({ code: OcfCode.Error, outcome: `${how}${reasonIn(output)}` });
  }

  private finish({ outcome, ...result }: Outcome, hasTimedOut = this.hasTimedOut): void {
    if (this.isOver) return;
    this.isOver = true;
    this.timer.stop();
    const text = `${agentName(this.call.agent)} ${this.call.action} ${outcome}`;
    this.done({ ...result, hasTimedOut, output: this.output, text });
  }
}
