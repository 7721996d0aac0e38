import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import { finishSteps, type Steps, type TurnTask } from '../../base/turns.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import type { Expiries } from '../expiries.js';
import type { CopyComparison } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import { STEP_PAUSE_MS, digestInSteps, type Digested } from './digest-steps.js';
import type { Answer } from './verdict.js';

/** The time from a change to the comparison. */
const DELAY_MS = 1000;
/** A further delay for each member with a lower id, so that usually only one of them asks. */
const RANK_DELAY_MS = 100;

export interface MemoryComparisonsOptions<S> {
  readonly context: PluginContext;
  readonly engine: EnginePort<S>;
  readonly expiries: Expiries;
  /** All members have the state, and this node serves it. Call `proceed` when that may have become true. */
  mayCompare(): boolean;
  /** The engine may handle a message after other services have handled later ones. */
  mayLag(): boolean;
  isCopy(): boolean;
  send(comparison: Omit<CopyComparison, 'ringSeq'>): void;
  /** Called on every member at the same position in the order. */
  compared(answers: readonly Answer[]): void;
}

/** Compares the copies of a state in memory. A request's place in the total order defines the position at which all take a digest. */
export class MemoryComparisons<S> {
  /** The code of each member that takes part, ascending. Empty between two rings. */
  private codes = new Map<number, string>();
  private generation = 0;
  private number = 0;
  /** Set while a comparison runs. */
  private answers: Map<number, CopyComparison> | undefined;
  /** The state may have changed since its last digest. */
  private hasChanged = false;
  private notBefore = 0;
  private hasFailed = false;
  /** The rest of a digest whose records no longer depend on the state. */
  private background: Steps | undefined;
  private readonly timer: Timer;
  private readonly pause: Timer;
  private readonly task: TurnTask;

  constructor(private readonly options: MemoryComparisonsOptions<S>) {
    const { clock } = options.context;
    this.timer = clock.timer(() => this.request());
    this.task = turnsOf(options.context).task(() => this.step());
    this.pause = clock.timer(() => this.task.run());
  }

  /** A digest is being taken from a stable snapshot. */
  get isReading(): boolean {
    return this.background !== undefined;
  }

  beginRing(codes: Map<number, string>, generation: number): void {
    this.codes = codes;
    this.generation = generation;
    this.number = 0;
  }

  endRing(): void {
    this.codes = new Map();
    this.answers = this.background = undefined;
    this.timer.stop();
  }

  /** Called for every message, so it allocates nothing. */
  changed(): void {
    if (this.hasChanged) return;
    this.hasChanged = true;
    this.proceed();
  }

  /** Plans the next comparison, if one is needed. */
  proceed(): void {
    const { clock, nodeId } = this.options.context;
    if (!this.hasChanged || this.answers !== undefined || this.timer.running || !this.codes.has(nodeId)) return;
    const rank = [...this.codes.keys()].indexOf(nodeId);
    if (this.codes.size > 1) this.timer.start(Math.max(DELAY_MS, this.notBefore - clock.now()) + rank * RANK_DELAY_MS);
  }

  /** The member takes no further part on this ring. */
  remove(node: number): void {
    if (this.codes.delete(node)) this.judge();
  }

  /** Call it in order with the operations. */
  receive(comparison: CopyComparison, sender: number): void {
    if (!this.codes.has(sender)) return;
    if (comparison.request) {
      if (comparison.number === this.number + 1 && this.answers === undefined) this.begin();
    } else if (comparison.number === this.number) {
      this.answers?.set(sender, comparison);
      this.judge();
    }
  }

  private request(): void {
    if (this.options.mayCompare()) this.options.send({ number: this.number + 1, request: true, isCopy: false });
  }

  private begin(): void {
    const { context } = this.options;
    this.number++;
    this.answers = new Map();
    this.hasChanged = false;
    this.timer.stop();
    if (!this.codes.has(context.nodeId)) return;
    const reading = this.orNoDigest(this.read());
    if (this.options.mayLag()) turnsOf(context).inOrder(reading);
    else finishSteps(reading);
  }

  /** The engine's messages wait for these steps. With a stable snapshot they only copy references. */
  private *read(): Steps {
    const { engine, expiries } = this.options;
    const state = engine.state();
    const compared = engine.comparedRecords(state);
    const stable = compared === undefined ? engine.stableSnapshotInSteps(state, this.generation) : undefined;
    const records = stable === undefined ? (compared ?? engine.snapshot(state, this.generation)) : yield* stable;
    const digesting = this.answerAfter(digestInSteps(records, expiries.replicated()));
    if (stable === undefined) return yield* digesting;
    this.background = this.orNoDigest(digesting);
    this.task.schedule();
  }

  private step(): boolean {
    if (this.background?.next().done === false) this.pause.start(STEP_PAUSE_MS);
    else this.background = undefined;
    return false;
  }

  private *answerAfter(steps: Steps<Digested>): Steps {
    const { options } = this;
    const { digest, intervalMs } = yield* steps;
    this.notBefore = options.context.clock.now() + intervalMs;
    options.send({ number: this.number, request: false, digest: digest.whole, isCopy: options.isCopy() });
  }

  /** The state itself may be sound, so a failing snapshot does not isolate the engine. */
  private *orNoDigest(steps: Steps): Steps {
    const { context, engine } = this.options;
    try {
      yield* steps;
    } catch (thrown) {
      rethrowViolation(thrown);
      const text = `The state of service ${engine.name} is not checked, because its snapshot fails: ${messageOf(thrown)}`;
      if (!this.hasFailed) context.log.log('error', `${text}. Correct the plugin before a node joins`);
      this.hasFailed = true;
      this.options.send({ number: this.number, request: false, isCopy: false });
    }
  }

  private judge(): void {
    const { answers, codes } = this;
    if (answers === undefined || [...codes.keys()].some((node) => !answers.has(node))) return;
    this.answers = undefined;
    this.options.compared(
      [...codes].map(([node, code]) => {
        const { digest, isCopy } = answers.get(node)!;
        return { node, code, digest, isCopy };
      }),
    );
    this.proceed();
  }
}
