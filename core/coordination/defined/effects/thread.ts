import type { Timer } from '../../../base/clock.js';
import { NO_BYTES } from '../../protocol/defined.js';
import type { DefinedEngine } from '../engine.js';
import { environmentOf } from '../environment.js';
import { Job } from '../jobs.proto.js';
import type { EffectAbort, EffectEnd, EffectStart } from '../jobs.proto.js';
import { settingsText } from '../settings.js';
import type { Code, Thread, ThreadEvent, ThreadListener } from '../thread.js';
import { TIMER_PREFIX } from '../timers.js';
import { effectLimitsOf } from './definition.js';
import { inlineEffects } from './host.js';

export interface EffectListener {
  ended(key: string, end: EffectEnd): void;
  /** The thread has died while these effects ran. */
  died(keys: readonly string[], text: string): void;
}

interface Run extends EffectStart {
  readonly timerKey: string;
  readonly name: string;
  readonly timeout: Timer;
  readonly began: number;
}

/** The engine's end of a thread for effects. It keeps their timeouts, which therefore hold while the thread is blocked. */
export class EffectThread {
  private readonly runs = new Map<number, Run>();
  private readonly thread: Thread;
  private readonly unsent = new Set<Run>();
  private readonly aborts: EffectAbort[] = [];
  /** The runs in the job that the thread has not answered. */
  private sent: Run[] | undefined;
  private lastRun = 0;

  constructor(
    private readonly host: DefinedEngine,
    readonly code: Code,
    private readonly listener: EffectListener,
  ) {
    this.thread = openThread(host, code, (event) => this.onEvent(event));
  }

  get isIdle(): boolean {
    return this.runs.size === 0;
  }

  /** The effect starts with the next `flush`. Returns a function that aborts it. */
  add(timerKey: string, name: string, timer: Uint8Array): () => void {
    const { clock } = this.host.context;
    const timeout = clock.timer(() => this.timedOut(run));
    const key = timerKey.slice(TIMER_PREFIX.length);
    const run: Run = { run: ++this.lastRun, key, timer, timerKey, name, timeout, began: clock.now() };
    this.runs.set(run.run, run);
    this.unsent.add(run);
    return () => this.abort(run, false);
  }

  flush(): void {
    if (this.sent !== undefined || this.unsent.size + this.aborts.length === 0) return;
    this.sent = [...this.unsent];
    this.unsent.clear();
    const effects = { starts: this.sent, aborts: this.aborts.splice(0) };
    this.thread.send(Job.encode({ ...Job.decode(NO_BYTES), effects, settings: settingsText(this.host.context) }));
  }

  close(): void {
    this.thread.close();
  }

  private remove(run: Run): void {
    run.timeout.stop();
    this.runs.delete(run.run);
  }

  private abort(run: Run, isTimeout: boolean): void {
    this.remove(run);
    if (this.unsent.delete(run)) return;
    this.aborts.push({ run: run.run, isTimeout });
    this.flush();
  }

  private timedOut(run: Run): void {
    this.abort(run, true);
    const { timeoutMs } = effectLimitsOf(this.code, run.name);
    this.end(run, { error: `TimeoutError: no result within the effect's timeoutMs of ${timeoutMs}` });
  }

  private end(run: Run, end: EffectEnd): void {
    const { usage, context } = this.host;
    const [errors, micros] = [Number(end.error !== undefined), 1000 * (context.clock.now() - run.began)];
    usage.add(this.code, { kind: 'effects', name: run.name, calls: 1, errors, micros });
    this.remove(run);
    this.listener.ended(run.timerKey, end);
  }

  private onEvent(event: ThreadEvent): void {
    if (event.kind === 'done') this.started();
    else if (event.kind === 'died' && event.isPlanned) this.startAgain();
    else if (event.kind === 'died') this.died(event.cause);
    else if (event.kind === 'handler-line') this.host.writeLine(event);
    else if (event.kind === 'stray') this.host.incidents.stray(event.origin, event.stack);
    else if (event.kind === 'effect-ended' && this.runs.has(event.run)) this.end(this.runs.get(event.run)!, event);
  }

  /** The start of the thread and its import are not the effects' time. */
  private started(): void {
    for (const { run, name, timeout } of this.sent ?? [])
      if (this.runs.has(run)) timeout.start(effectLimitsOf(this.code, name).timeoutMs);
    this.sent = undefined;
    this.flush();
  }

  /** The move to a process costs no effect an attempt. */
  private startAgain(): void {
    for (const run of this.runs.values()) {
      run.timeout.stop();
      this.unsent.add(run);
    }
    this.aborts.length = 0;
    this.sent = undefined;
    this.flush();
  }

  private died(cause: string): void {
    const subject = `an effect of service ${this.host.name}`;
    const runs = [...this.runs.values()];
    for (const run of runs) this.remove(run);
    this.unsent.clear();
    this.aborts.length = 0;
    this.sent = undefined;
    this.host.incidents.report(subject, `${subject} ${cause}`);
    const keys = runs.map(({ timerKey }) => timerKey);
    this.listener.died(keys, `${subject} ${cause}`);
  }
}

function openThread(host: DefinedEngine, code: Code, listener: ThreadListener): Thread {
  if ('open' in code) return host.openThread(code, listener);
  const { clock } = host.context;
  const environment = environmentOf(host.context);
  const open = (emit: ThreadListener): Thread =>
    inlineEffects(code, () => clock.now(), emit, environment?.wrapEffects?.(clock));
  return environment?.record?.(open, listener) ?? open((event) => clock.timer(() => listener(event)).start(0));
}
