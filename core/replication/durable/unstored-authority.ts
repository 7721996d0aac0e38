import type { NodeNames } from '../../base/node-list.js';
import type { Availability } from './availability.js';
import { elect, withWorkingDisk, type Plan } from './election.js';
import type { Voters } from './messages.proto.js';
import { nodeOf, withWitness } from './voters.js';
import type { Report } from './wire.js';

/*
 * A state in memory needs no commit, only the certainty that no other ring acts. The invariant is that a ring which could succeed the
 * stored voters excludes every other ring for as long as its members stay together, whether or not it stores its epoch.
 */

export interface UnstoredEpoch {
  readonly plan: Plan;
  /** The voters of the latest log on the ring. They stay in force. */
  readonly stored: readonly Voters[];
}

/** Decides the round as if all disks worked. Undefined if no disk is in the way, so that the commit decides. */
export function electWithoutDisks(
  service: string,
  ringMembers: readonly number[],
  reports: readonly Report[],
  names: NodeNames,
): UnstoredEpoch | Availability | undefined {
  const lacksDisk = (report: Report): boolean =>
    (report.lagging && !report.storing) || report.voters.some(({ witness }) => witness === nodeOf(report));
  if (!reports.some(lacksDisk)) return undefined;
  const assumed = reports.map((report) => ({ ...withWorkingDisk(report), voters: report.voters.map(withWitness) }));
  const plan = elect(service, ringMembers, assumed, names);
  if (!('epoch' in plan)) return plan;
  // A new history excludes nobody until it is stored, unless the other half of a pair has stopped.
  if (plan.start.first && !reports.some(({ stopped }) => stopped !== undefined)) return undefined;
  return { plan, stored: assumed.find((report) => nodeOf(report) === plan.source)!.voters };
}
