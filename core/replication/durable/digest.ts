import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { TurnTask } from '../../base/turns.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { digestInSteps } from '../comparison/digest-steps.js';
import type { LocalCopy } from './local-copy.js';
import type { Checkpoint } from './messages.proto.js';
import { codeName } from './operations.js';

const MAX_SAMPLE_BYTES = 256;
const NO_SAMPLE = new Uint8Array(0);

interface Reading {
  readonly steps: Iterator<void, Checkpoint>;
  readonly pauseMs: number;
  readonly done: (checkpoint: Checkpoint | undefined) => void;
}

/** Computes the digest of a state in short steps. */
export class DigestReader<S> {
  private reading: Reading | undefined;
  /** Set while the state must not change. */
  private release: (() => void) | undefined;
  private hasFailed = false;
  private readonly task: TurnTask;
  /** A check in the background leaves the CPU idle between its steps. */
  private readonly timer: Timer;

  constructor(private readonly copy: LocalCopy<S>) {
    this.task = turnsOf(copy.context).task(() => this.step());
    this.timer = copy.context.clock.timer(() => this.task.run());
  }

  /** Reads the present state. The result is undefined if the engine's snapshot throws. */
  read(pauseMs: number, done: Reading['done']): void {
    this.cancel();
    this.reading = { steps: this.steps(), pauseMs, done };
    if (this.step()) this.task.schedule();
  }

  cancel(): void {
    this.timer.stop();
    this.task.cancel();
    this.release?.();
    this.reading = this.release = undefined;
  }

  /** Returns true if the next step needs no pause. */
  private step(): boolean {
    const { steps, pauseMs, done } = this.reading!;
    let checkpoint: Checkpoint | undefined;
    try {
      const next = steps.next();
      if (next.done !== true) {
        if (pauseMs === 0 || this.release !== undefined) return true;
        this.timer.start(pauseMs);
        return false;
      }
      checkpoint = next.value;
    } catch (thrown) {
      rethrowViolation(thrown);
      const text = `The state of service ${this.copy.service.name} is not checked, because its snapshot fails: ${messageOf(thrown)}`;
      if (!this.hasFailed)
        this.copy.context.log.log('error', `${text}. Correct the plugin before its log is compacted`);
      this.hasFailed = true;
    }
    this.cancel();
    done(checkpoint);
    return false;
  }

  private *steps(): Generator<void, Checkpoint> {
    const { position, revision, replies, keepsOrder } = this.copy.machine;
    const { records, stable } = this.copy.service.snapshot(true);
    const steps = digestInSteps(records, this.copy.service.expiries.replicated());
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      if (!stable) this.release ??= this.copy.machine.hold();
      yield;
    }
    const { digest, cost, last } = step.value;
    const sample = last.length > MAX_SAMPLE_BYTES ? NO_SAMPLE : new Uint8Array(last);
    const code = codeName(this.copy.service.operations.own);
    const compared = keepsOrder ? digest.whole : digest.sum;
    return { ...position, revision, digest: digest.sum, compared, replies, cost, sample, code };
  }
}
