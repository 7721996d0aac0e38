import { Fifo } from '../../base/fifo.js';
import type { Steps } from '../../base/turns.js';

/** Generators that run one after the other, whenever their owner says. */
export class StepSequence {
  private readonly waiting = new Fifo<Steps>();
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

  /** Begins at once unless another generator is ahead. */
  start(steps: Steps): void {
    this.push(steps);
    if (this.length === 1) this.proceed();
  }

  /** Advances the first generator. Returns true while any is left. */
  proceed(): boolean {
    const steps = this.waiting.at(0);
    if (steps === undefined) return false;
    let hasEnded = true;
    this.isRunning = true;
    try {
      hasEnded = this.advance(steps);
    } finally {
      this.isRunning = false;
      if (hasEnded && this.waiting.at(0) === steps) this.waiting.shift();
    }
    return this.length > 0;
  }

  /** Takes all steps until `keep` generators are left, unless a step is the caller. */
  finish(keep = 0): void {
    while (!this.isRunning && this.length > keep) this.proceed();
  }

  clear(): void {
    this.waiting.clear();
  }
}
