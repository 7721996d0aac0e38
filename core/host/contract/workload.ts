import type { Condition } from '../../base/conditions.js';
import { WORKLOADS } from '../../client/protocol/node-conditions.js';

/** An application or a service that a manager keeps running. */
export interface Workload {
  readonly name: string;
  /** With its nodes: `running on n2`. */
  readonly state: string;
  /** It is wanted, but not known to run. That becomes the node's first warning, a metric and a notification. */
  readonly outage?: WorkloadOutage;
  /** @internal For `chorale status --json`. It is called only for the workloads that the status has room for. */
  summarize?(): {
    readonly state: string;
    readonly nodes: readonly string[];
    readonly sinceMs?: number;
    readonly reason: string;
  };
}

export interface WorkloadOutage {
  /** The part of the workload that is down, if it has several. */
  readonly part?: string;
  /** The event that it waits for. */
  readonly cause: string;
  readonly lastError?: string;
  readonly remedy: string;
  /** The lost nodes on which it may still run, and the time of the loss in milliseconds since 1970. */
  readonly unconfirmed?: { readonly nodes: readonly string[]; readonly lostMs?: number | undefined };
}

/** @internal The condition of a workload that is wanted, but not known to run. */
export function outageCondition(
  name: string,
  { part, cause, lastError, remedy, unconfirmed }: WorkloadOutage,
): Condition {
  const subject = part === undefined ? name : `${part} of ${name}`;
  const error = lastError === undefined ? '' : `. Last error: ${lastError}`;
  const values = { subject, cause: cause + error, remedy };
  // Work that has failed by itself is a fault of its own, even while a node is absent.
  const follows = lastError === undefined || unconfirmed ? 'quorum-lost\nnode-absent' : 'quorum-lost';
  if (unconfirmed === undefined) return { ...WORKLOADS.raise('workload-down', values), follows };
  const { nodes, lostMs } = unconfirmed;
  const lost = lostMs === undefined ? '' : `, lost at ${new Date(lostMs).toTimeString().slice(0, 8)}`;
  return { ...WORKLOADS.raise('workload-unconfirmed', { ...values, nodes: nodes.join(' or ') + lost }), follows };
}
