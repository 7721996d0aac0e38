import type { Timer } from '../../base/clock.js';
import type { DefinedEngine } from '../../features/coordination/defined/engine.js';
import { Interpreter } from '../../features/coordination/defined/interpreter.js';
import {
  NO_TASK,
  SLOW_MS,
  limitsOf,
  timeoutCause,
  type Definition,
  type Thread,
  type ThreadEvent,
  type ThreadListener,
} from '../../features/coordination/defined/thread.js';
import type { Input } from '../../features/coordination/defined/transaction.js';
import { decodeOptional } from '../../features/coordination/protocol/defined.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { DEFINITION } from '../../client/protocol/sessions.js';

/**
 * Called before each run of a handler. It returns the milliseconds that the run takes, which is Infinity for an endless loop; `exit`
 * if the thread ends in it; or `stray` if the thread ends just before it, as through work that another handler has left running.
 */
export type HandlerFaults = (run: {
  readonly nodeId: number;
  readonly service: string;
  readonly handler: string;
  readonly args: readonly unknown[];
}) => number | 'exit' | 'stray' | undefined;

/** The start of a thread after the death of another. */
const RESTART_MS = 300;
const DEATH = new Error('the simulated thread has ended');

export function withHandlerFaults(plugin: Plugin, faults: HandlerFaults | undefined): Plugin {
  if (faults === undefined || !(DEFINITION in plugin)) return plugin;
  const create: Plugin['create'] = (context) => {
    const engine = plugin.create!(context) as DefinedEngine;
    engine.openThread = (code, listener) => new SimulatedThread(engine, code as Definition, listener, faults);
    return engine;
  };
  return { ...plugin, create };
}

/** Runs a job at once, and delivers its events when their virtual time has come. */
class SimulatedThread implements Thread {
  private interpreter: Interpreter | undefined;
  private elapsedMs = 0;
  private timers: Timer[] = [];

  constructor(
    private readonly engine: DefinedEngine,
    private readonly code: Definition,
    private readonly listener: ThreadListener,
    private readonly faults: HandlerFaults,
  ) {}

  send(job: Uint8Array): void {
    const host = this.engine.inlineHost;
    this.timers = [];
    this.interpreter ??= new Interpreter(this.code, {
      ...host,
      now: () => this.elapsedMs,
      enter: (task, input, run) => {
        this.spend(task, input);
        return host.enter(task, input, run);
      },
    });
    try {
      this.emit({ kind: 'done', outcome: this.interpreter.run(job) });
      this.elapsedMs = 0;
    } catch (error) {
      if (error !== DEATH) throw error;
      this.interpreter = undefined;
      this.elapsedMs = RESTART_MS;
    }
  }

  close(): void {
    for (const timer of this.timers) timer.stop();
  }

  private spend(task: number, { kind, invocation: { name: handler, args } }: Input): void {
    const { name: service, context } = this.engine;
    const fault = this.faults({ nodeId: context.nodeId, service, handler, args: args.map(decodeOptional) }) ?? 0;
    if (typeof fault === 'string') this.die(fault === 'exit' ? task : NO_TASK, 'has called process.exit(1)');
    const limitMs = limitsOf(this.code)[kind === 'migrate' ? 'migrateTimeoutMs' : 'timeoutMs'];
    if (Math.min(fault, limitMs) > SLOW_MS) this.emit({ kind: 'slow', task }, SLOW_MS);
    this.elapsedMs += Math.min(fault, limitMs);
    if (fault > limitMs) this.die(task, timeoutCause(limitMs, kind === 'migrate'));
  }

  private die(task: number, cause: string): never {
    this.emit({ kind: 'died', task, cause });
    throw DEATH;
  }

  private emit(event: ThreadEvent, laterMs = 0): void {
    const timer = this.engine.context.clock.timer(() => this.listener(event));
    timer.start(this.elapsedMs + laterMs);
    this.timers.push(timer);
  }
}
