import { Fifo } from '../../base/fifo.js';
import type { Steps } from '../../base/turns.js';

/** Generators that run one after the other, whenever their owner says. */
export class StepSequence {
  private readonly waiting = new Fifo<Steps>();
  /** Takes the place of the first when that has ended. */
  private sequel: Steps | undefined;
  /** The generators that the first has started. */
  private nested: Steps[] = [];
  private isRunning = false;

  /** @param advance see `Turns` */
  constructor(private readonly advance: (steps: Steps) => boolean) {}

  /** It includes the generator that is running. */
  get length(): number {
    return this.waiting.length;
  }

  push(steps: Steps): void {
    this.waiting.push(steps);
  }

  /**
   * Begins at once unless another generator is ahead. If a step is the caller, it follows that step's generator directly: the order
   * must be the same whether or not that one has paused.
   */
  start(steps: Steps): void {
    if (this.isRunning) return void this.nested.push(steps);
    this.push(steps);
    if (this.length === 1) this.proceed();
  }

  /** Advances the first generator. Returns true while any is left. */
  proceed(): boolean {
    const steps = this.waiting.at(0);
    if (steps === undefined) return false;
    this.isRunning = true;
    try {
      while (this.advance(this.sequel ?? steps) && this.waiting.at(0) === steps) {
        if (this.nested.length === 0) return this.shift();
        this.sequel = this.depthFirst();
      }
    } catch (error) {
      this.shift();
      throw error;
    } finally {
      this.isRunning = false;
    }
    return this.length > 0;
  }

  /** Takes all steps until `keep` generators are left, unless a step is the caller. */
  finish(keep = 0): void {
    while (!this.isRunning && this.length > keep) this.proceed();
  }

  clear(): void {
    this.waiting.clear();
    this.shift();
  }

  private shift(): boolean {
    this.waiting.shift();
    this.sequel = undefined;
    if (this.nested.length > 0) this.nested = [];
    return this.length > 0;
  }

  private *depthFirst(): Steps {
    for (const steps of this.nested.splice(0)) {
      yield;
      yield* steps;
      yield* this.depthFirst();
    }
  }
}
