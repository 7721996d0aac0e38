import type { PlanOptions } from '../../../core/sim/generate.js';
import type { Plan } from '../../../core/sim/plan.js';

/** Reported for a run in which an assertion stopped a node. That catches any mutation, whatever property it would have broken later. */
export const ASSERTION = 'an assertion';

/** One deliberate mistake in the protocol, which the checker has to find. */
export interface Mutation {
  /** Unique; short words with dashes. */
  readonly id: string;
  /** The rule of the protocol that it breaks. */
  readonly breaks: string;
  /** The file that it changes, from the root of the checkout. */
  readonly file: string;
  /** Text that stands in the file exactly once, and what comes in its place. */
  readonly find: string;
  readonly replace: string;
  /** Numbers, or names, that begin the properties that may catch it. A run that breaks only others does not count. */
  readonly properties: readonly string[];
  /** What runs must be like for the mistake to matter at all; without it they are as every run of the simulator. */
  readonly options?: PlanOptions;
  /**
   * In place of the simulator's own runs: `services`, of CPG's processes (service-run.ts); `restarts`, of data that some nodes have
   * while others begin anew (restart-run.ts); `applications`, of what AMF keeps up (application-run.ts); `cman`, of
   * nodes that cman counts (cman-run.ts); `votes`, of those whose votes change (cman-votes-run.ts); `clustermap`, of keys that all
   * nodes share (cluster-map-run.ts); `satellites`, of nodes around the ring (satellite-run.ts); `groups`, of programs
   * on them and on the ring (group-run.ts); `slow`, of a satellite that does not read (slow-satellite-run.ts); `events`, of more events
   * than a program takes (event-run.ts).
   */
  readonly runs?:
    | 'services'
    | 'restarts'
    | 'applications'
    | 'cman'
    | 'votes'
    | 'clustermap'
    | 'satellites'
    | 'groups'
    | 'slow'
    | 'events';
  readonly change?: (plan: Plan) => Plan;
}
