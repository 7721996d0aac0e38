import type { Values } from './figures.js';
import type { Work } from './plan.js';

/** What does the works of a step, one after the other, with daemons and programs of its own. */
export interface Worker {
  /** Work that nobody counts: compilers have compiled, buffers have grown. */
  warmUp?(): Promise<void>;
  /** Rejects if a message was lost, repeated or out of order, or a program does not end. */
  measure(work: Work): Promise<Values>;
  /** Resolves when nothing of it runs any more. */
  close?(): Promise<void>;
}
