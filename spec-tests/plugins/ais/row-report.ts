import CliTable from 'cli-table3';
import { NOT_APPLICABLE } from './not-applicable.js';
import { TABLES, rowIds } from './row-ids.js';

const PLAIN = { head: [], border: [], compact: true };
/** `CLM-GET-01, CLM-GET-03: every node has the same view`. */
const TITLE = /^((?:[A-Z]+-[A-Z0-9]+-\d+(?:, )?)+): /;

/** What became of the rows of the AIS conformance tables in a run, by the titles of its tests. */
export class RowReport {
  private readonly simulated = new Map<string, boolean>();
  /** The same with the C libraries. */
  private readonly inC = new Map<string, boolean>();
  /** Rows that are tested on daemons of their own, over libqb's IPC. */
  private readonly onDaemons = new Map<string, boolean>();

  add(file: string, title: string, passed: boolean): void {
    const ids = TITLE.exec(title)?.[1]!.split(', ') ?? [];
    const rows = file.includes('/ais/native/')
      ? this.inC
      : file.includes('/spec-tests/plugins/')
        ? this.simulated
        : this.onDaemons;
    for (const id of ids) rows.set(id, passed && rows.get(id) !== false);
  }

  get ran(): boolean {
    return this.simulated.size + this.inC.size + this.onDaemons.size > 0;
  }

  toString(): string {
    const summary = new CliTable({
      head: ['table', 'rows', 'passed', 'passed in C', 'passed on daemons', 'failed', 'not applicable'],
      style: PLAIN,
    });
    for (const table of TABLES) {
      const ids = rowIds(table);
      const runs = [this.simulated, this.inC, this.onDaemons];
      if (!ids.some((id) => runs.some((run) => run.has(id)))) continue;
      const failed = ids.filter((id) => runs.some((run) => run.get(id) === false));
      const without = ids.filter((id) => id in NOT_APPLICABLE);
      const passed = runs.map((run) => ids.filter((id) => run.get(id)).length);
      summary.push([table, ids.length, ...passed, failed.join(' ') || 0, without.length]);
    }
    return `SA Forum AIS conformance (spec-tests/plugins/ais/not-applicable.ts has the reasons for the last column)\n${summary}`;
  }
}
