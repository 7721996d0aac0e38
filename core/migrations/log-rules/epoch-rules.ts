import type { EpochStart } from '../../replication/durable/wire.js';
import type { Voters } from '../../replication/durable/messages.proto.js';

/** The rules in which the entries of the map, of defined services and of the deployment service differ between epochs. */
export interface LogRules {
  /** A budget bounds the map and its idempotency results. Otherwise fixed-limits.ts does. */
  readonly hasBudget: boolean;
  /** The commit that creates a deployed service founds it. Otherwise the epoch drops all charters. */
  readonly hasCharters: boolean;
  /** The idle executor of a defined service stays through the epoch's first entry. Otherwise the first candidate succeeds it. */
  readonly keepsExecutor: boolean;
}

/** The generation of these three services from release 0.6.0 on. */
export const SINCE_0_6 = 1;

const PRESENT: LogRules = { hasBudget: true, hasCharters: true, keepsExecutor: true };
const UP_TO_0_5: LogRules = { hasBudget: false, hasCharters: false, keepsExecutor: false };

/** @param generation that of the epoch's first entry */
export function logRulesOf(generation: number): LogRules {
  return generation >= SINCE_0_6 ? PRESENT : UP_TO_0_5;
}

interface SeenNodes {
  nodesBefore(generation: number, expected?: readonly number[]): number[] | undefined;
}

/** The members and absent listed nodes that were last seen with release 0.5.0 or earlier. Undefined before the first epoch. */
export function nodesWithoutBudget(replica: SeenNodes): number[] | undefined {
  return replica.nodesBefore(SINCE_0_6);
}

/**
 * Whether the state of a deployed service names the bundle that serves. An epoch leaves that to the members' versions while a node
 * was last seen with release 0.5.0, even an absent one. Release 0.7.0 decides so too.
 *
 * @param suspected the listed nodes of a service without a charter, which count as such nodes if they were never seen
 */
export function logsBundles(replica: SeenNodes, suspected: readonly number[]): boolean {
  return replica.nodesBefore(SINCE_0_6, suspected)?.length === 0;
}

/** An epoch with a member of release 0.4.0 or earlier has no nodelists, so only its voters count as listed for a replicated rule. */
export function hasNodelists({ members }: EpochStart): boolean {
  return members.every(({ nodelist }) => nodelist !== undefined);
}

/** Unanimous voters from an epoch with a member of release 0.3 have no tie rule, and are succeeded like those of a pair in 0.7.0. */
export function lacksTieRule({ tieRule }: Voters): boolean {
  return tieRule === undefined;
}
