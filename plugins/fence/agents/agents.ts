import { processEndText, withoutSecrets, type Clock, type Processes, type RunningProcess } from 'chorale/sdk/engine';
import type { DeviceUse } from '../configuration/types.js';
import { argumentsOf, delayMsOf, inputOf, secretsOf } from './arguments.js';
import { messagesOf } from './output.js';

/** The names of the agents' processes. `Processes.end` for the first also ends those with the second. */
const PROCESS_NAME = 'agent';
const CYCLE_PROCESS_NAME = `${PROCESS_NAME}/power`;
export const MAX_OUTPUT_LENGTH = 256 * 1024;
const NO_RESULT: AgentResult = { exitCode: undefined, output: '', text: '' };

export interface AgentCall {
  readonly use: DeviceUse;
  /** Missing for an action on the whole device. */
  readonly nodeName?: string;
  readonly action: string;
  /** It is part of a fencing or an unfencing. It goes ahead of the device's other calls, and interrupts them. */
  readonly isUrgent?: boolean;
  /** It is part of a power cycle, which an expired lease must not interrupt. */
  readonly isInCycle?: boolean;
  /** Called when the device is free, and the agent starts. */
  readonly started?: () => void;
  /** Default: `agent_timeout` beyond the agent's `delay`. */
  readonly timeoutMs?: number;
}

interface Pause {
  readonly waitMs: number;
}

export interface AgentResult {
  /** Undefined if the agent could not start, was killed, or timed out. */
  readonly exitCode: number | undefined;
  readonly hasTimedOut?: boolean;
  /** Standard output and error, without passwords. */
  readonly output: string;
  /** The way in which the agent ended, with its last line, for a log or a warning. */
  readonly text: string;
}

/** Work that calls agents one after another. */
export type AgentWork<T> = Generator<AgentCall | Pause, T, AgentResult>;

interface Job {
  call: AgentCall;
  readonly next: (result: AgentResult) => void;
  process?: RunningProcess | undefined;
  /** Its agent was killed for a more urgent one, and starts again afterwards. */
  isPreempted?: boolean;
  isCancelled?: boolean;
}

/** Runs fence agents. A device gets one agent at a time, because many accept only one login. */
export class Agents {
  /** By device name. The first job of each is running. */
  private readonly queues = new Map<string, Job[]>();

  constructor(
    private readonly processes: Processes,
    private readonly clock: Clock,
    private readonly timeoutMs: () => number,
  ) {}

  /** Kills the agents of an earlier engine. If a reload has loaded the service, this also starts the process helper. */
  prepare(ready: () => void): void {
    this.processes.end(PROCESS_NAME, ready);
  }

  /** Runs the work, and passes its result to `done`. The function returned kills its agent; `done` is not called then. */
  run<T>(work: AgentWork<T>, done: (result: T) => void): () => void {
    let cancel: (() => void) | undefined;
    const proceed = (step: IteratorResult<AgentCall | Pause, T>): void => {
      cancel = undefined;
      if (step.done === true) return done(step.value);
      const next = (result: AgentResult): void => proceed(work.next(result));
      if ('waitMs' in step.value) {
        const timer = this.clock.timer(() => next(NO_RESULT));
        cancel = () => timer.stop();
        return timer.start(step.value.waitMs);
      }
      const job = { call: step.value, next };
      cancel = () => this.cancel(job);
      this.enqueue(job);
    };
    proceed(work.next());
    return () => cancel?.();
  }

  private enqueue(job: Job): void {
    const { name } = job.call.use.device;
    const queue = this.queues.get(name) ?? [];
    this.queues.set(name, queue);
    const [running] = queue;
    const reader = job.call.isUrgent === true ? queue.findIndex((one, at) => at > 0 && !one.call.isUrgent) : -1;
    queue.splice(reader < 0 ? queue.length : reader, 0, job);
    if (running === undefined) return this.start(job, queue);
    if (job.call.isUrgent !== true || running.call.isUrgent === true) return;
    running.isPreempted = true;
    running.process?.signal('SIGKILL');
  }

  private cancel(job: Job): void {
    job.isCancelled = true;
    if (job.process !== undefined) return job.process.signal('SIGKILL');
    const queue = this.queues.get(job.call.use.device.name)!;
    if (queue.includes(job)) queue.splice(queue.indexOf(job), 1);
  }

  private start(job: Job, queue: Job[]): void {
    const { use, nodeName, action, isInCycle, started } = job.call;
    const parameters = argumentsOf(use, nodeName, action);
    const secrets = secretsOf(parameters);
    const timeoutMs = job.call.timeoutMs ?? this.timeoutMs() + delayMsOf(use);
    const decoder = new TextDecoder();
    let output = '';
    let hasTimedOut = false;
    const timer = this.clock.timer(() => {
      hasTimedOut = true;
      job.process?.signal('SIGKILL');
    });
    timer.start(timeoutMs);
    const input = inputOf(parameters);
    const name = isInCycle ? CYCLE_PROCESS_NAME : PROCESS_NAME;
    if (isInCycle) this.processes.exemptFromLease?.([name], timeoutMs);
    started?.();
    const command = { program: use.device.agent, name, input, output: true, cleanEnvironment: true };
    job.process = this.processes.start({ ...command, secrets }, (event) => {
      if (event.kind === 'output' && output.length < MAX_OUTPUT_LENGTH)
        output += decoder.decode(event.bytes, { stream: true });
      if (event.kind !== 'ended') return;
      timer.stop();
      const end = processEndText(event) + (event.failure === undefined ? '' : "; install it in the daemon's PATH");
      const how = hasTimedOut && event.exitCode === undefined ? `timed out after ${timeoutMs / 1000} s` : end;
      this.ended(job, queue, { ...resultOf(use, event.exitCode, how, withoutSecrets(output, secrets)), hasTimedOut });
    });
  }

  private ended(job: Job, queue: Job[], result: AgentResult): void {
    const isRepeated = job.isPreempted === true && job.isCancelled !== true && result.exitCode === undefined;
    job.process = undefined;
    job.isPreempted = false;
    queue.shift();
    if (isRepeated) queue.push(job);
    if (queue.length > 0) this.start(queue[0]!, queue);
    if (!isRepeated && job.isCancelled !== true) job.next(result);
  }
}

function resultOf({ device }: DeviceUse, exitCode: number | undefined, how: string, output: string): AgentResult {
  const lines = messagesOf(output);
  const reason = lines.findLast((line) => /error|fail/i.test(line)) ?? lines.at(-1);
  const because = reason === undefined ? '' : `: ${reason}`;
  return { exitCode, output, text: `${device.agent} (device ${device.name}) ${how}${because}` };
}
