import { LOADING, NO_QUORUM, SERVING, despiteLease, foreignState, type Availability } from './availability.js';
import { withoutRemovedStates } from './charter.js';
import type { Plan } from './election.js';
import { oldCopiesOf, withoutOldCopies } from './old-copies.js';
import type { ReplicaParts } from './replica-parts.js';
import { electWithoutDisks } from './unstored-authority.js';
import type { Report } from './wire.js';

/* The steps before and after an election that differ from node to node. election.ts has the part that all members compute alike. */

/** Closes the round, and learns from its reports. Returns them as the election may trust them. */
export function takeReports<S>({ context, service, rounds, copy, divergence }: ReplicaParts<S>): Report[] {
  const received = withoutRemovedStates(rounds.close());
  const oldCopies = oldCopiesOf(received);
  if (oldCopies.has(context.nodeId)) copy.distrust(oldCopies.get(context.nodeId)!);
  const reports = withoutOldCopies(received, oldCopies);
  for (const report of reports) {
    service.failures.onReport(report);
    service.failures.adopt(report.skipped.filter(({ index }) => index > copy.machine.applied));
  }
  divergence.roundEnded(reports);
  return reports;
}

/** Begins the lease at once if only disks could keep this ring from a commit. Returns `Verdicts.withoutDisks`. */
export function beginLeaseWithoutDisks<S>(
  { context, service, rounds, copy, epochLease }: ReplicaParts<S>,
  reports: readonly Report[],
  hasEpoch: boolean,
): Availability | undefined {
  const { ringMembers } = rounds;
  const outcome = electWithoutDisks(service.name, ringMembers, reports, context.log);
  if (outcome === undefined || !('plan' in outcome)) return hasEpoch ? undefined : outcome;
  if (!context.quorum.quorate || !isMemberOf(outcome.plan, context.nodeId)) return undefined;
  epochLease.beginUnstored(outcome.plan, outcome.stored, copy.log.last.epoch, ringMembers);
  return SERVING;
}

export function isMemberOf(plan: Plan, nodeId: number): boolean {
  return plan.start.members.some(({ node }) => node === nodeId);
}

/** Why this node's clients are not served after an election that has planned no epoch, or one without the node. */
export function exclusionOf<S>(
  { context, service, candidacy, verdicts }: ReplicaParts<S>,
  outcome: Plan | Availability,
  reports: readonly Report[],
): Availability {
  if (!('epoch' in outcome)) return verdicts.withoutDisks === SERVING ? despiteLease(outcome) : outcome;
  // An epoch leaves a member out for one of three reasons: it has not read its disk, lacks quorum, or has another history.
  if (reports.some(({ member, loading }) => loading && member.node === context.nodeId)) return LOADING;
  return candidacy.reported!.quorate ? foreignState(service.name, context.nodeId, context.log) : NO_QUORUM;
}
