import type { Condition } from '../../base/conditions.js';
import type { RepairOptions } from '../../host/contract/durability.js';
import type { Answer } from './verdict.js';

export type RepairDone = (error?: string) => void;

/** The reaction of a service in memory to a difference between its copies. */
export interface Reaction {
  /** This node's state is known to differ from another one. */
  readonly hasDiverged: boolean;
  readonly conditions: Condition[];
  /** @param id tells this comparison from those of other rings */
  compared(answers: readonly Answer[], id: string): void;
  repair(options: RepairOptions, done: RepairDone): void;
}

export const NOT_DIVERGED = 'this node has not diverged';
export const ALREADY_RUNNING = 'a repair is running already';
