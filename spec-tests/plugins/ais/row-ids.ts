import { readFileSync } from 'node:fs';

/** The tables of the services that are there: files of `tables/`. */
export const TABLES = ['common', 'clm', 'ckpt', 'evt', 'msg', 'lck', 'tmr', 'amf'] as const;
export type TableName = (typeof TABLES)[number];

const ids = new Map<TableName, readonly string[]>();

/** The ids of one table, in its order: `CLM-INIT-01` and so on. */
export function rowIds(table: TableName): readonly string[] {
  let found = ids.get(table);
  if (found === undefined) {
    const text = readFileSync(new URL(`tables/${table}.md`, import.meta.url), 'utf8');
    found = [...text.matchAll(/^\| ([A-Z]+-[A-Z0-9]+-\d+) +\|/gm)].map(([, id]) => id!);
    ids.set(table, found);
  }
  return found;
}
