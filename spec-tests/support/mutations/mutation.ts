import type { ServiceRunResult } from '../../system/sim/cluster-run.js';

/** Reported for a run in which an assertion stopped a node. That catches any mutation, whatever property it would have broken later. */
export const ASSERTION = 'an assertion';

/** A deliberate bug, which shows that a scenario notices when one of its properties is violated. */
export interface Mutation {
  /** The rule of the product that it breaks. */
  readonly breaks: string;
  readonly scenario: (seed: number) => ServiceRunResult | Promise<ServiceRunResult>;
  /** The beginning of the property's name, or several if the seed decides which one fails. A run that violates only other properties does not count. */
  readonly property: string | readonly string[];
  /** A seed that has caught it, which is tried first. */
  readonly seed: number;
  /** The file that it changes, from the root of the checkout. */
  readonly file: string;
  /** Text that occurs exactly once in the file, and its replacement. */
  readonly find: string;
  readonly replace: string;
  /** It makes the copies of a state differ, which the simulator's own checks have to report. */
  readonly differs?: boolean;
}

/** A mutation with the place of its declaration, by which another process loads it. */
export interface ListedMutation extends Mutation {
  /** A `*.mutations.ts`, from the root of the checkout. */
  readonly list: string;
  readonly index: number;
}

export async function mutationsIn(list: string): Promise<ListedMutation[]> {
  // Relative to this module, so that a build or an overlay loads its own copy.
  const { href } = new URL(`../../../${list.replace(/\.ts$/, '.js')}`, import.meta.url);
  const { mutations } = (await import(href)) as { mutations: readonly Mutation[] };
  return mutations.map((mutation, index) => ({ ...mutation, list, index }));
}

export const nameOf = ({ list, breaks }: ListedMutation): string => `${list}: ${breaks}`;
