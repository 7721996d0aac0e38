import type { Charter, History } from './messages.proto.js';
import { among, isQuorum } from './voters.js';
import type { Report } from './wire.js';

/* The election's rules for a service that another service's log has founded. */

/** A charter as it applies to one node. */
export interface LocalCharter extends Charter {
  /** This node has had no part in the service before, so it has lost nothing if it has no files. */
  readonly isNewcomer: boolean;
  /** This node has run the service from a file, so its disk may have the only state. */
  readonly replacesFile?: boolean;
}

/** Whether the history belongs to a founding that was given up before it had a client. */
export function isAbandoned(charter: Charter | undefined, history: number | undefined): boolean {
  return history !== undefined && charter?.history?.replaces.includes(history) === true;
}

/** A member that has yet to delete a removed service of the same name counts as one that has not read its disk. */
export function withoutRemovedStates(reports: Report[]): Report[] {
  const incarnationOf = ({ charter }: Report): number => charter?.incarnation ?? 0;
  const latest = Math.max(...reports.map(incarnationOf));
  return reports.map((report) =>
    incarnationOf(report) === latest ? report : { ...report, loading: true, used: false, skipped: [] },
  );
}

/** The history that these empty members begin, `wait` while too few have its charter, or undefined if none has one. */
export function charteredHistory(reports: readonly Report[]): History | 'wait' | undefined {
  const charters = reports.flatMap(({ charter }) => (charter?.voters === undefined ? [] : charter));
  if (charters.length === 0) return undefined;
  const isBacked = ({ voters, history }: Charter): boolean =>
    !charters.some((other) => isAbandoned(other, history?.id)) &&
    isQuorum(voters!, among(reports.filter(({ charter }) => charter?.history?.id === history?.id)));
  return charters.find(isBacked)?.history ?? 'wait';
}

/** Whether the members that have read their disks may begin a charter's history without the others. */
export function mayFoundWithoutLoading(all: readonly Report[]): boolean {
  const isEmpty = ({ history, damaged, acceptsLoss }: Report): boolean => !history && !damaged && !acceptsLoss;
  if (!all.every((report) => (report.loading ? report.abstains : isEmpty(report)))) return false;
  return typeof charteredHistory(all.filter(({ loading }) => !loading)) === 'object';
}
