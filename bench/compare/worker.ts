import type { Values } from './figures.js';
import type { Work } from './plan.js';

/** Runs a step's workloads in sequence, with its own daemons and clients. */
export interface Worker {
  /** An unmeasured workload that lets the JIT compile and buffers grow. */
  warmUp?(): Promise<void>;
  /** Rejects if a message was lost, duplicated or reordered, or a client hangs. */
  measure(work: Work): Promise<Values>;
  /** Resolves when all its processes have exited. */
  close?(): Promise<void>;
}
