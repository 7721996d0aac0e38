import type { PlanOptions } from '../sim/generate.js';
import type { Plan } from '../sim/plan.js';

/** Reported for a run in which an assertion stopped a node. That catches any mutation, whatever property it would have broken later. */
export const ASSERTION = 'an assertion';

/** A deliberate bug in the protocol, which the checker must find. */
export interface Mutation {
  /** Unique; short words with dashes. */
  readonly id: string;
  /** The rule of the protocol that it breaks. */
  readonly breaks: string;
  /** The file that it changes, from the root of the checkout. */
  readonly file: string;
  /** Text that occurs exactly once in the file, and its replacement. */
  readonly find: string;
  readonly replace: string;
  /** Prefixes (numbers or names) of the properties that may catch it. A run that breaks only others does not count. */
  readonly properties: readonly string[];
  /** The conditions that the bug needs to take effect; by default those of any simulator run. */
  readonly options?: PlanOptions;
  /** Selects a scenario of worker.ts instead of the simulator's own runs. */
  readonly runs?:
    | 'services'
    | 'restarts'
    | 'applications'
    | 'agents'
    | 'stacks'
    | 'policy'
    | 'service-recovery'
    | 'handover'
    | 'cman'
    | 'votes'
    | 'fence'
    | 'fence-history'
    | 'fence-search'
    | 'rgmanager'
    | 'race'
    | 'evidence'
    | 'lone-start'
    | 'watchdog'
    | 'watchdog-quorum'
    | 'trees'
    | 'fulldisk'
    | 'resize'
    | 'unlisted-holders'
    | 'confdb'
    | 'clustermap'
    | 'clustermap-files'
    | 'map'
    | 'token'
    | 'sequencer'
    | 'turns'
    | 'msg-readers'
    | 'msg-stops'
    | 'wraps'
    | 'fills'
    | 'checkpoints'
    | 'busy-follower'
    | 'lck-leases'
    | 'full-link'
    | 'forwarding'
    | 'exceptions'
    | 'amf-store'
    | 'amf-absence'
    | 'slow-quorum-disk'
    | 'amf-trial'
    | 'durable'
    | 'direct'
    | 'durable-hops'
    | 'causal'
    | 'causal-episodes'
    | 'lossy-node'
    | 'full-line'
    | 'sole-writer'
    | 'executor'
    | 'mistakes'
    | 'memory-copies'
    | 'joins'
    | 'ais-quorum'
    | 'planned-stops'
    | 'stale-writer'
    | 'names'
    | 'pin'
    | 'authority'
    | 'liveness'
    | 'flapping'
    | 'diagnosis'
    | 'sessions'
    | 'access'
    | 'budget'
    | 'heap'
    | 'standby'
    | 'idempotency'
    | 'defined'
    | 'deployment'
    | 'replica'
    | 'handlers'
    | 'effects'
    | 'effect-promises'
    | 'bundle'
    | 'containment'
    | 'locks'
    | 'stream locks'
    | 'programs'
    | 'procedures'
    | 'deadlines'
    | 'management'
    | 'move'
    | 'satellites'
    | 'groups'
    | 'slow'
    | 'lines'
    | 'readers'
    | 'rings'
    | 'busy-rings'
    | 'gateway-pairs'
    | 'brief-split'
    | 'late-gateway'
    | 'idle-rings'
    | 'ring-vote'
    | 'wide-list'
    | 'whole'
    | 'events';
  /** It makes the copies of a state differ, which the simulator's own checks have to report. */
  readonly differs?: boolean;
  /** With `procedures`: the key of its cell in spec-tests/system/procedures/simulated/known-faults.ts. */
  readonly fault?: string;
  /** With `fence-history`: a history of spec-tests/plugins/fence/search. */
  readonly history?: string;
  /** With `fence-search`: a regular expression for the settings in which the bug can have an effect. */
  readonly settings?: string;
  readonly change?: (plan: Plan) => Plan;
}

/** The constructor of a catalog whose ids and files have a common prefix. `defaults`: the properties of a mutation that names none. */
export function mutationsOf(
  idPrefix: string,
  folder: string,
  runs: NonNullable<Mutation['runs']>,
  defaults: readonly string[] = [],
) {
  return (
    id: string,
    breaks: string,
    file: string,
    find: string,
    replace: string,
    properties = defaults,
  ): Mutation => ({
    id: `${idPrefix}-${id}`,
    breaks,
    file: `${folder}/${file}`,
    find,
    replace,
    properties,
    runs,
  });
}

/** The mutations of a catalog that a change of this file concerns: those of a source, or all if it is the catalog itself. */
export function affectedBy<One extends Pick<Mutation, 'file'>>(
  changed: string,
  name: string,
  catalog: readonly One[],
): One[] {
  return catalog.filter(
    ({ file }) => changed === file || changed === `spec-tests/support/mutations/catalog/${name}.ts`,
  );
}
