import { Invocation } from '../../protocol/defined.proto.js';
import type { DefinedEngine } from '../engine.js';
import { EffectEnd } from '../jobs.proto.js';
import { effectLimitsOf } from './definition.js';
import type { Ability, Report, RunEnd, RunReport } from './messages.proto.js';
import { missingSettings } from './needed-settings.js';
import { Placement } from './placement.js';
import type { EffectRuns } from './runs.js';

/** The ends that may wait for their commit, for each run that is allowed. A failure of the node repeats all of them. */
const ENDS_PER_RUN = 4;
/** A member that leaves a delivered survey unanswered for this long counts as failed. */
const ANSWER_MS = 5000;
/** A survey is repeated at this interval, so that a member whose engine stalls does not keep its runs for good. */
const SURVEY_MS = 30_000;

interface OwnSurvey {
  readonly id: number;
  readonly sentAt: number;
  deliveredAt: number;
  /** Of the nodes that have answered. */
  readonly abilities: Map<number, Ability>;
}

/** On the executor, it chooses the effects that run and their nodes. On every node, it keeps the ends that it has heard of. */
export class EffectScheduler {
  /** By the timer's key, until an executor has committed them. */
  readonly ends = new Map<string, EffectEnd & { readonly stamp: string }>();
  /** On all nodes: those that the survey has found, and those that were ordered since. */
  private readonly running = new Map<string, RunReport>();
  /** Their last attempts wait for a node that recovers. */
  private readonly postponed = new Set<string>();
  private readonly placement: Placement;
  private survey: OwnSurvey | undefined;

  constructor(
    private readonly host: DefinedEngine,
    private readonly runs: EffectRuns,
  ) {
    this.placement = new Placement(host.context);
  }

  /** Call it only on the author of the last piece. */
  startDue(): void {
    const { host, runs } = this;
    const now = host.context.clock.now();
    if (this.survey === undefined || now - this.survey.sentAt > SURVEY_MS) this.beginSurvey();
    const { abilities, deliveredAt } = this.survey!;
    if (!runs.nodes.every((node) => abilities.has(node)) && now - deliveredAt < ANSWER_MS) return;
    abilities.set(host.context.nodeId, runs.member.ability);
    for (const [name, keys] of host.dueTimers.effects) this.startQueue(name, keys, abilities);
  }

  /** Nothing more starts until the members have told again what they run. */
  forgetSurvey(): void {
    this.survey = undefined;
    if (this.running.size > 0) this.running.clear();
  }

  onReport({ survey: answered, wantsSurvey, ability, runs }: Report, node: number): void {
    const { survey, running } = this;
    const { nodeId, clock } = this.host.context;
    if (wantsSurvey) return this.forgetSurvey();
    if (survey === undefined || ability === undefined) return;
    if (answered !== survey.id && !survey.abilities.has(node)) return;
    if (node === nodeId) survey.deliveredAt = Math.min(survey.deliveredAt, clock.now());
    survey.abilities.set(node, ability);
    if (!ability.isRecovering) this.postponed.clear();
    for (const run of runs)
      if (!this.ends.has(run.key) && this.runs.stampOf(run.key) === run.stamp) running.set(run.key, run);
  }

  onEnd({ key, stamp, end: encoded }: RunEnd, node: number): void {
    if (this.ends.has(key) || this.runs.stampOf(key) !== stamp) return;
    const end = { ...EffectEnd.decode(encoded), node, stamp };
    this.running.delete(key);
    this.ends.set(key, end);
    if (end.error === undefined) this.placement.succeeded(Invocation.view(this.timerOf(key)), node);
  }

  timerWritten(key: string): void {
    this.postponed.delete(key);
    const known = this.running.get(key) ?? this.ends.get(key);
    if (known === undefined || known.stamp === this.runs.stampOf(key)) return;
    this.running.delete(key);
    this.ends.delete(key);
  }

  timersReplaced(): void {
    this.forgetSurvey();
    for (const key of this.ends.keys()) this.timerWritten(key);
  }

  private timerOf(key: string): Uint8Array {
    return this.host.current.keys.get(key)!.value;
  }

  private beginSurvey(): void {
    const { entropy, clock } = this.host.context;
    const id = 1 + entropy.below(2 ** 32 - 1);
    this.forgetSurvey();
    this.survey = { id, sentAt: clock.now(), deliveredAt: Infinity, abilities: new Map() };
    this.runs.send({ survey: { id, index: this.runs.index } });
  }

  private startQueue(name: string, keys: ReadonlySet<string>, abilities: ReadonlyMap<number, Ability>): void {
    const { code } = this.host;
    const { concurrency, attempts } = effectLimitsOf(code, name);
    const members = [...abilities.values()];
    const able = [...abilities].filter(
      ([, one]) =>
        one.version === code.version && one.effects.includes(name) && missingSettings(one, members).length === 0,
    );
    if (able.length === 0) return;
    const expectsMore = members.some(({ isRecovering }) => isRecovering);
    let free = concurrency;
    let ended = 0;
    for (const run of this.running.values()) if (run.name === name && !run.isOverdue) free--;
    for (const key of keys) {
      if (free <= 0 || ended >= ENDS_PER_RUN * concurrency) return;
      if (this.ends.has(key)) ended++;
      else if (!this.running.has(key) && !this.postponed.has(key)) {
        const timer = Invocation.view(this.timerOf(key));
        const isLast = (timer.attempts ?? 0) + 1 >= attempts;
        const node = this.placement.choose(timer, able, isLast);
        const isOnlyJudge = isLast && String(timer.history?.failedOn) === String(node);
        if (isOnlyJudge && expectsMore) this.postponed.add(key);
        else {
          this.order(key, name, node);
          free--;
        }
      }
    }
  }

  private order(key: string, name: string, node: number): void {
    const { runs } = this;
    const stamp = runs.stampOf(key)!;
    this.running.set(key, { key, stamp, name, isOverdue: false });
    const order = { node, index: runs.index, key, stamp, timer: this.timerOf(key), version: this.host.code.version };
    runs.send({ order }, node !== this.host.context.nodeId);
  }
}
