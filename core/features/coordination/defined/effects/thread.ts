import type { Timer } from '../../../../base/clock.js';
import { NO_BYTES } from '../../protocol/defined.js';
import type { DefinedEngine } from '../engine.js';
import { environmentOf } from '../environment.js';
import { Job, type EffectAbort, type EffectEnd, type EffectStart } from '../jobs.proto.js';
import { settingsText } from '../settings.js';
import type { Code, Thread, ThreadEvent, ThreadListener } from '../thread.js';
import { TIMER_PREFIX } from '../timers.js';
import { effectLimitsOf } from './definition.js';
import { inlineEffects } from './host.js';

/** New runs wait this long for an aborted one to settle, because it may hold what they need, such as a pool's connections. */
const SETTLE_MS = 250;
/** An aborted run then has this long to clean up before its thread is ended. Neither time exceeds the effect's timeout. */
const CLEAN_UP_MS = 750;
/** New runs get another thread if theirs leaves a job unanswered for this long. */
const BLOCKED_MS = 1000;

/** An attempt that this node has to make. */
export interface Work {
  /** The key and the value of its timer. */
  readonly key: string;
  readonly timer: Uint8Array;
  readonly name: string;
  readonly code: Code;
  readonly guardsSettings: boolean;
  runsAlone: boolean;
  /** It goes on although it was aborted. */
  overdue(): void;
  /** Its code no longer runs. Without a thread the code cannot be stopped, so a return may follow the failure. */
  ended(end: EffectEnd): void;
}

export interface ThreadOwner {
  /** The work needs another thread. */
  start(work: Work): void;
  /** The work has hung, or has ended its thread. */
  separate(work: Work): void;
  /** The thread has something to flush, or fewer runs. */
  wake(): void;
}

interface Run extends EffectStart {
  readonly work: Work;
  /** Ends the present phase. */
  readonly deadline: Timer;
  readonly began: number;
  phase: 'running' | 'settling' | 'cleaning up' | 'abandoned';
  /** Why it was aborted, unless it was cancelled. */
  failure?: EffectEnd;
}

/**
 * The engine's end of a thread for effects. It keeps their timeouts, which therefore hold while the thread is blocked.
 *
 * Only the end of its thread stops a run that ignores its signal. Such a thread is retired: it gets no new runs, and is ended when
 * its other runs have.
 */
export class EffectThread {
  isRetired = false;
  private isKilled = false;
  private readonly runs = new Map<number, Run>();
  /** The aborted runs that were left when the thread was ended. */
  private readonly givenUp = new Map<number, Work>();
  private readonly thread: Thread;
  private readonly unsent = new Set<Work>();
  private readonly aborts: EffectAbort[] = [];
  /** The runs in the job that the thread has not answered. */
  private sent: Run[] | undefined;
  private lastRun = 0;
  /** The thread has just answered a job that started nothing. */
  private isResponsive = false;
  private readonly blocked: Timer;

  constructor(
    private readonly host: DefinedEngine,
    readonly code: Code,
    private readonly owner: ThreadOwner,
  ) {
    this.blocked = host.context.clock.timer(() => this.retire());
    this.thread = openThread(host, code, (event) => this.onEvent(event));
  }

  get size(): number {
    return this.runs.size + this.unsent.size;
  }

  /** The work starts with a later `flush`. */
  add(work: Work): void {
    this.unsent.add(work);
  }

  cancel(work: Work): void {
    this.unsent.delete(work);
    for (const run of this.runs.values()) if (run.work === work) this.abort(run, false);
  }

  flush(): void {
    if (this.isKilled) return;
    const runs = [...this.runs.values()];
    this.isKilled = runs.length > 0 && runs.every(({ phase }) => phase === 'abandoned');
    if (this.isKilled) return this.thread.kill!();
    const ready = runs.some(({ phase }) => phase === 'settling') ? [] : [...this.unsent];
    // A run that was sent to a blocked thread could start at any time, and so cannot move. An empty job finds that out first.
    const mayStart = this.isResponsive || runs.length === 0;
    this.isResponsive = false;
    if (this.sent !== undefined || ready.length + this.aborts.length === 0) return;
    if (runs.length > 0) this.blocked.start(BLOCKED_MS);
    this.sent = mayStart ? ready.map((work) => this.begin(work)) : [];
    const effects = { starts: this.sent, aborts: this.aborts.splice(0) };
    this.thread.send(Job.encode({ ...Job.decode(NO_BYTES), effects, settings: settingsText(this.host.context) }));
  }

  close(): void {
    this.blocked.stop();
    this.thread.close();
  }

  private begin(work: Work): Run {
    const { clock } = this.host.context;
    const { key, timer, guardsSettings } = work;
    const run: Run = {
      run: ++this.lastRun,
      key: key.slice(TIMER_PREFIX.length),
      timer,
      guardsSettings,
      work,
      deadline: clock.timer(() => this.phaseEnded(run)),
      began: clock.now(),
      phase: 'running',
    };
    this.unsent.delete(work);
    this.runs.set(run.run, run);
    return run;
  }

  private timeoutOf({ work }: Run): number {
    return effectLimitsOf(this.code, work.name).timeoutMs;
  }

  private abort(run: Run, isTimeout: boolean): void {
    if (run.phase !== 'running') return;
    run.phase = 'settling';
    run.deadline.start(Math.min(SETTLE_MS, this.timeoutOf(run)));
    this.aborts.push({ run: run.run, isTimeout });
    this.owner.wake();
  }

  private phaseEnded(run: Run): void {
    if (run.phase === 'running') {
      run.failure = { error: `TimeoutError: no result within the effect's timeoutMs of ${this.timeoutOf(run)}` };
      this.abort(run, true);
    } else if (run.phase === 'settling') {
      run.phase = 'cleaning up';
      run.deadline.start(Math.min(CLEAN_UP_MS, this.timeoutOf(run)));
      // A cancelled run has not hung, so its effect goes on sharing variables with the others.
      if (run.failure !== undefined) this.owner.separate(run.work);
      this.retire();
      run.work.overdue();
    } else {
      run.phase = 'abandoned';
      this.owner.wake();
    }
  }

  private retire(): void {
    this.isRetired = true;
    for (const work of this.unsent) this.owner.start(work);
    this.unsent.clear();
    this.owner.wake();
  }

  private remove(run: Run): void {
    run.deadline.stop();
    this.runs.delete(run.run);
    this.owner.wake();
  }

  /** @param end undefined for a cancelled run */
  private end(run: Run, end: EffectEnd | undefined): void {
    const { usage, context } = this.host;
    this.remove(run);
    if (end === undefined) return;
    const [errors, micros] = [Number(end.error !== undefined), 1000 * (context.clock.now() - run.began)];
    if (end.runsAlone) this.owner.separate(run.work);
    usage.add(this.code, { kind: 'effects', name: run.work.name, calls: 1, errors, micros });
    run.work.ended(end);
  }

  private onEvent(event: ThreadEvent): void {
    const run = 'run' in event ? this.runs.get(event.run) : undefined;
    if (event.kind === 'done') this.started();
    else if (event.kind === 'died') this.died(event.cause, event.isPlanned === true || this.isKilled);
    else if (event.kind === 'handler-line') this.host.writeLine(event);
    else if (event.kind === 'stray') this.host.incidents.stray(event.origin, event.stack);
    else if (event.kind === 'effect-exited' && run) this.exited(run, event.cause);
    else if (event.kind === 'effect-ended' && event.hasReturned) this.returned(event.run, event);
    else if (event.kind === 'effect-ended' && run) this.end(run, run.phase === 'running' ? event : run.failure);
  }

  /** A result that cannot be stored is left out, because the work is done all the same. */
  private returned(number: number, end: EffectEnd): void {
    if (end.error !== undefined) {
      this.host.incidents.report(`the result of an effect of service ${this.host.name}`, end.error);
      end = { hasReturned: true, result: NO_BYTES };
    }
    const run = this.runs.get(number);
    if (run === undefined) this.givenUp.get(number)?.ended(end);
    else this.end(run, end);
  }

  /** The start of the thread and its import are not the effects' time. */
  private started(): void {
    for (const run of this.sent ?? [])
      if (this.runs.has(run.run) && run.phase === 'running') run.deadline.start(this.timeoutOf(run));
    this.blocked.stop();
    this.isResponsive = this.sent?.length === 0;
    this.sent = undefined;
    this.owner.wake();
  }

  /** The thread has postponed the exit, so that its other runs can end. */
  private exited(run: Run, cause: string): void {
    run.failure ??= { error: this.report(cause), runsAlone: true };
    this.abort(run, false);
    this.retire();
  }

  /** If several runs may be at fault, none loses an attempt, and each is repeated alone. */
  private died(cause: string, isPlanned: boolean): void {
    const error = isPlanned ? undefined : this.report(cause);
    const runs = [...this.runs.values()];
    const wasBlocked = this.sent !== undefined;
    this.retire();
    for (const run of runs) {
      if (run.phase !== 'running') {
        this.givenUp.set(run.run, run.work);
        this.end(run, run.failure && { runsAlone: wasBlocked, ...run.failure });
      } else if (error !== undefined && runs.length === 1) this.end(run, { error, runsAlone: true });
      else {
        this.remove(run);
        run.work.runsAlone ||= !isPlanned;
        this.owner.start(run.work);
      }
    }
  }

  private report(cause: string): string {
    const subject = `an effect of service ${this.host.name}`;
    this.host.incidents.report(subject, `${subject} ${cause}`);
    return `${subject} ${cause}`;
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
