import { expect } from 'chai';
import { NOT_APPLICABLE } from './not-applicable.js';
import { TABLES, rowIds, type TableName } from './row-ids.js';

/**
 * The rows of one conformance table as tests. Make it inside a `describe`, write every row with `row`, end with `complete`: a
 * row of the table that has no test fails, and so does a test without a row. Rows that cannot be tested are in
 * `not-applicable.ts`. The reporter counts rows by the ids in the tests' titles.
 *
 * ```ts
 * describe('CLM B.01.01', () => {
 *   const table = new ConformanceTable('clm');
 *   table.row('CLM-INIT-01', 'both callbacks, B.01.01', async () => { ... });
 *   table.complete();
 * });
 * ```
 */
export class ConformanceTable {
  private readonly tested = new Set<string>();

  constructor(
    private readonly table: TableName,
    /** Rows without a test, with the reason. */
    private readonly exceptions = NOT_APPLICABLE,
  ) {}

  /** A test of one row, or of several that are one story. It may be called several times for a row: all have to pass. */
  row(ids: string | readonly string[], title: string, test: () => Promise<void> | void): void {
    const list = typeof ids === 'string' ? [ids] : ids;
    for (const id of list) {
      if (!rowIds(this.table).includes(id)) throw new Error(`the table ${this.table} has no row ${id}`);
      this.tested.add(id);
    }
    it(`${list.join(', ')}: ${title}`, test);
  }

  /** Ends the table: no row is forgotten. */
  complete(): void {
    it('every row of the table has a test or a reason', () => {
      const open = rowIds(this.table).filter((id) => !this.tested.has(id) && !(id in this.exceptions));
      expect(open, 'rows without a test').to.deep.equal([]);
      const both = [...this.tested].filter((id) => id in this.exceptions);
      expect(both, 'rows with a test and a reason for none').to.deep.equal([]);
    });
  }
}

/**
 * A test of rows on real daemons, with programs that connect over libqb's IPC; for other tests of these suites the ids are
 * empty.
 */
export function daemonRow(ids: readonly string[], title: string, test: () => Promise<void>): void {
  for (const id of ids) {
    if (!TABLES.some((table) => rowIds(table).includes(id))) throw new Error(`no table has a row ${id}`);
  }
  it(ids.length === 0 ? title : `${ids.join(', ')}: ${title}`, test);
}
