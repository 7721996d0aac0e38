import type { Timer } from '../../../../base/clock.js';
import { Invocation } from '../../protocol/defined.proto.js';
import { effectOf } from '../../protocol/timer-call.js';
import type { DefinedEngine } from '../engine.js';
import { EffectEnd } from '../jobs.proto.js';
import { effectLimitsOf } from './definition.js';
import type { Ability, Order, Report, Survey } from './messages.proto.js';
import { ThreadPool } from './pool.js';
import type { EffectRuns } from './runs.js';
import type { Work } from './thread.js';

/** The interval at which a busy node looks at its settings, and tells the others what has changed. */
const REPORT_MS = 250;
const NO_SURVEY = { node: 0, index: 0 };

interface Run extends Work, Pick<Order, 'stamp' | 'index'> {
  isOverdue: boolean;
  /** An encoded `EffectEnd`. */
  end?: Uint8Array;
  hasReturned?: boolean;
}

/** This node's runs. It keeps each one, and then its end, until the log has moved the timer on, whichever node is the executor. */
export class EffectMember {
  private readonly held = new Map<string, Run>();
  private readonly pool: ThreadPool;
  private readonly timer: Timer;
  /** The last survey that this node has answered. */
  private surveyor = NO_SURVEY;
  private wantsSurvey = false;
  private lastReport = '';

  constructor(
    private readonly host: DefinedEngine,
    private readonly runs: EffectRuns,
  ) {
    this.pool = new ThreadPool(host);
    this.timer = host.context.clock.timer(() => this.reportChanges());
  }

  /** The runs that have not ended. */
  get runningCount(): number {
    return this.pool.size;
  }

  /** The runs whose ends are not committed. */
  get heldCount(): number {
    return this.held.size;
  }

  get longestTimeoutMs(): number {
    return [...this.held.values()].reduce(
      (ms, { code, name }) => Math.max(ms, effectLimitsOf(code, name).timeoutMs),
      0,
    );
  }

  get ability(): Ability {
    const { code, runsHandlers, servingState } = this.host;
    const { settings, handover } = this.runs;
    const problem = (code.effects && settings.problem) ?? '';
    const isWilling = problem === '' && !handover.holdsEffects;
    return {
      effects: isWilling && runsHandlers && servingState === 'serving' ? Object.keys(code.effects ?? {}) : [],
      version: code.version,
      settings: settings.names,
      isStopping: handover.isStopping,
      isRecovering: isWilling && servingState === 'recovering',
      problem,
    };
  }

  get report(): Report {
    const runs = Array.from(this.held.values(), ({ key, stamp, name, isOverdue }) => ({ key, stamp, name, isOverdue }));
    return { survey: 0, wantsSurvey: false, ability: this.ability, runs };
  }

  /** Anything may have changed. A service that never had effects sends nothing. */
  proceed(): void {
    if (!this.timer.running && (this.host.code.effects || this.lastReport !== '')) this.timer.start(REPORT_MS);
  }

  reportAgain(): void {
    this.lastReport &&= 'lost';
  }

  onSurvey({ id, index }: Survey, node: number): void {
    if (index < this.surveyor.index) return;
    this.surveyor = { node, index };
    this.wantsSurvey = false;
    if (node !== this.host.context.nodeId) this.runs.scheduler.forgetSurvey();
    for (const run of this.held.values()) this.sendEnd(run);
    this.sendReport({ survey: id });
  }

  onOrder({ key, stamp, index, timer, version: needed }: Order, node: number): void {
    const { runs } = this;
    // The sender has yet to apply the entry that outdates its order.
    if (index < runs.index && runs.stampOf(key) !== stamp) return;
    const before = this.held.get(key);
    if (before?.stamp === stamp) return this.sendEnd(before);
    const invocation = Invocation.view(timer);
    if (before !== undefined && completes(before, invocation)) return this.hold({ ...before, stamp, index });
    const name = effectOf(invocation)?.name ?? '';
    const { effects, version } = this.ability;
    if (node !== this.surveyor.node || !effects.includes(name) || version !== needed) return this.askForSurvey();
    if (before !== undefined) this.drop(before);
    const run: Run = {
      key,
      stamp,
      index,
      timer,
      name,
      code: this.host.code,
      isOverdue: false,
      runsAlone: invocation.history?.runsAlone === true,
      guardsSettings: runs.settings.areUnknownFor(invocation),
      overdue: () => {
        run.isOverdue = true;
        this.timer.start(0);
      },
      ended: (end) => this.ended(run, end),
    };
    this.held.set(key, run);
    this.pool.start(run);
    this.proceed();
  }

  timerWritten(key: string): void {
    const run = this.held.get(key);
    // An order can overtake the entry that starts its timer.
    if (run === undefined || this.runs.index <= run.index || this.runs.stampOf(key) === run.stamp) return;
    this.drop(run);
    this.offerReturn(run);
  }

  timersReplaced(): void {
    for (const run of this.held.values()) if (this.runs.stampOf(run.key) !== run.stamp) this.giveBack(run);
  }

  /** Other nodes may run these effects. The ends stay, because they may yet be committed. */
  suspend(): void {
    this.surveyor = NO_SURVEY;
    if (this.held.size > 0) for (const run of this.held.values()) if (run.end === undefined) this.giveBack(run);
  }

  private ended(run: Run, end: EffectEnd): void {
    const isAwaited = this.held.get(run.key) === run && run.end === undefined;
    const ended = { ...run, end: EffectEnd.encode(end), hasReturned: end.hasReturned === true };
    if (!isAwaited) return this.offerReturn(ended);
    if (end.missingSetting === undefined) return this.hold(ended);
    this.runs.settings.missed(end.missingSetting, run.key);
    this.giveBack(run);
  }

  /** A run that has returned has done the work, so its end also stands for a later attempt of its effect. */
  private offerReturn(run: Run): void {
    const { runs, host } = this;
    const stamp = run.hasReturned ? runs.stampOf(run.key) : undefined;
    if (stamp === undefined || !completes(run, Invocation.view(host.current.keys.get(run.key)!.value))) return;
    const other = this.held.get(run.key);
    // An order can overtake the entry that starts another effect under this key.
    if (other !== undefined && !completes(run, Invocation.view(other.timer))) return;
    if (other !== undefined) this.drop(other);
    this.hold({ ...run, stamp, index: runs.index });
  }

  private hold(ended: Run): void {
    this.held.set(ended.key, ended);
    this.sendEnd(ended);
  }

  private sendEnd({ key, stamp, end }: Run): void {
    if (end !== undefined)
      this.runs.send({ end: { key, stamp, end } }, this.surveyor.node !== this.host.context.nodeId);
  }

  private drop(run: Run): void {
    this.held.delete(run.key);
    if (run.end === undefined) this.pool.cancel(run);
  }

  private giveBack(run: Run): void {
    this.drop(run);
    this.askForSurvey();
  }

  private askForSurvey(): void {
    this.wantsSurvey = true;
    this.timer.start(0);
  }

  private reportChanges(): void {
    const { report, wantsSurvey } = this;
    this.wantsSurvey = false;
    this.pool.closeUnused();
    if (wantsSurvey || JSON.stringify(report) !== this.lastReport) this.sendReport({ wantsSurvey });
    // A reload that corrects the settings does not call the engine, nor does the end of a wait.
    if (report.ability!.problem !== '' || this.runs.handover.expectsInterruption) this.proceed();
  }

  private sendReport(more: Partial<Report>): void {
    const { report } = this;
    this.lastReport = JSON.stringify(report);
    this.runs.send({ report: { ...report, ...more } });
  }
}

/** Whether the run has returned, and the timer is one of the same effect that has no return yet. */
function completes(run: Run, timer: Invocation): boolean {
  if (!run.hasReturned || timer.history?.hasReturned) return false;
  return effectOf(timer)?.id === effectOf(Invocation.view(run.timer))?.id;
}
