import { renameSync, readFileSync, writeFileSync } from 'node:fs';
import { rounded } from '../ring/result.js';
import type { Machine } from './machine.js';
import type { Openais } from './openais-ring.js';
import type { OtherBuild } from './other-build.js';
import { planOf, type Job, type PlanOptions, type Section } from './plan.js';
import { costsOf, rowsOf, type CostRow, type Measurement, type Row } from './results.js';

/** The options of a comparison. */
export type Settings = Omit<PlanOptions, 'sections'> & {
  readonly sections: readonly Section[];
  /** The daemons run at their default priority. */
  readonly realTime?: boolean;
  readonly against?: OtherBuild;
  readonly openais?: Openais;
};

/** A comparison: its settings, measurements and derived results. */
export interface Report {
  readonly bench: 'compare';
  readonly startedAt: string;
  readonly machine: Machine;
  readonly settings: Settings;
  /** How the daemons of both were scheduled, such as `SCHED_OTHER, nice 0`. */
  readonly scheduling: string;
  readonly measurements: readonly Measurement[];
  readonly rows: readonly Row[];
  readonly costs: readonly CostRow[];
}

export function jobsOf({ sections, ...settings }: Settings): Job[] {
  return planOf({ ...settings, sections: new Set(sections) });
}

/** The rows and costs that follow from the measurements. */
export function reportOf(of: Omit<Report, 'bench' | 'rows' | 'costs'>): Report {
  const jobs = jobsOf(of.settings);
  return { bench: 'compare', ...of, rows: rowsOf(jobs, of.measurements), costs: costsOf(jobs, of.measurements) };
}

/** Replaces the file atomically. */
export function writeReport(path: string, report: Report): void {
  writeFileSync(`${path}.new`, `${JSON.stringify(rounded(report), undefined, 1)}\n`);
  renameSync(`${path}.new`, path);
}

/** Throws if the file is not a report. Rows and costs are recomputed. */
export function readReport(path: string): Report {
  const problem = (what: string): Error => new Error(`${path} ${what}: give a file that --json wrote`);
  let report: Partial<Report>;
  try {
    report = JSON.parse(readFileSync(path, 'utf8')) as Partial<Report>;
  } catch (error) {
    throw problem(`cannot be read (${(error as Error).message})`);
  }
  if (report?.bench !== 'compare' || report.settings === undefined || !Array.isArray(report.measurements)) {
    throw problem('holds no comparison');
  }
  return reportOf(report as Report);
}
