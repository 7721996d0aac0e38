import type { History } from './messages.proto.js';
import { among, withWitness } from './voters.js';
import type { Report } from './wire.js';

/* The election's rules for unused logs that an earlier cluster has left. */

/**
 * Whether the members may begin a new history although voters have lost their disks. A member may have missed all changes, so its
 * unused log proves nothing about an absent node. That also holds for a voter which is no longer listed.
 */
export function haveNothingToLose(reports: readonly Report[]): boolean {
  const present = among(reports);
  const isBlank = ({ used, damaged, metadata, charter }: Report): boolean =>
    !used && !damaged && metadata.seenHistory === undefined && charter === undefined;
  const missesNobody = ({ configured, voters }: Report): boolean =>
    [configured, ...voters.map(withWitness)].every(({ nodes }) => nodes.every(present));
  return reports.every((report) => isBlank(report) && missesNobody(report));
}

/** A host from another cluster may have a voter's id, but has none of that voter's changes. It counts as one that has lost its disk. */
export function asMembersOf(history: History, reports: readonly Report[]): readonly Report[] {
  const related = [history.id, ...history.replaces];
  return reports.map((report) => {
    // A founding that was never committed is part of this cluster's past.
    const isReused = !report.used && report.committed > 0 && !related.includes(report.history?.id ?? history.id);
    return isReused ? { ...report, metadata: { ...report.metadata, intact: false } } : report;
  });
}
