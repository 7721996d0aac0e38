import type { Condition } from '../../base/conditions.js';
import { SUPERVISION } from './conditions.js';
import type { FailureAges } from './failure-ages.js';
import type { Fault } from './faults.js';

/** The times for which the status reports a first failure on a node, and a repeated one. */
const FIRST_FAILURE_MS = 60_000;
const REPEATED_FAILURE_MS = 600_000;
const MAX_WARNINGS = 10;

/** @internal A workload that is wanted, as both managers describe it. */
export interface Supervised {
  /** The name of its command. */
  readonly manager: string;
  readonly name: string;
  readonly isFrozen: boolean;
  /** The nodes on which it counts as started, although a process of it has ended. */
  readonly ended?: readonly { readonly node: string; readonly cause: string }[];
  /** The nodes that may run it. */
  readonly nodes: readonly {
    readonly node: string;
    readonly fault: Fault | undefined;
    /** The interface of one of its addresses, if that has no carrier. */
    readonly deadLink: string | undefined;
  }[];
}

/** @internal The warnings of workloads other than an outage. */
export function supervisionWarnings(workloads: readonly Supervised[], ages: FailureAges): Condition[] {
  const warnings: Condition[] = [];
  for (const { manager, name, isFrozen, nodes, ended = [] } of workloads) {
    if (isFrozen) warnings.push(SUPERVISION.raise('workload-frozen', { name, manager }));
    for (const { node, cause } of isFrozen ? [] : ended)
      warnings.push(SUPERVISION.raise('workload-process-ended', { name, node, cause: cause.replaceAll(';', ',') }));
    for (const { node, fault, deadLink } of nodes) {
      if (deadLink !== undefined)
        warnings.push(SUPERVISION.raise('workload-no-carrier', { name, node, link: deadLink }));
      if (fault === undefined) continue;
      const { count, timeMs, cannot } = fault;
      // A semicolon would begin the remedy.
      const values = { name, node, cause: fault.cause.replaceAll(';', ',') };
      const times = count === 1 ? 'once' : `${count} times`;
      const isRecent = ages.ageOf(timeMs) < (count === 1 ? FIRST_FAILURE_MS : REPEATED_FAILURE_MS);
      if (cannot !== undefined) warnings.push(SUPERVISION.raise('workload-cannot-start', values));
      else if (isRecent) warnings.push(SUPERVISION.raise('workload-failing', { ...values, times, manager }));
    }
    if (warnings.length >= MAX_WARNINGS) break;
  }
  return warnings.slice(0, MAX_WARNINGS);
}

/** @internal The reason why a node with a frozen workload cannot be drained. */
export function frozenObstacle(name: string, node: string): string {
  return `${name} is frozen on ${node}, and would not move; unfreeze it`;
}
