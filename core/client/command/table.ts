import Table from 'cli-table3';
import type { Style } from './style.js';

export interface Column {
  readonly title: string;
  /** Align to the right, for numbers. */
  readonly right?: true;
}

/** A column of numbers. */
export const right = (title: string): Column => ({ title, right: true });

const NO_LINES = Object.fromEntries(
  [
    ...['top', 'top-mid', 'top-left', 'top-right', 'bottom', 'bottom-mid', 'bottom-left', 'bottom-right'],
    ...['left', 'left-mid', 'mid', 'mid-mid', 'right', 'right-mid', 'middle'],
  ].map((name) => [name, '']),
);

/**
 * Formats a table without borders, so that other programs can cut and sort it. Cells may have colors. Returns no lines if there are no
 * rows.
 */
export function tableLines(
  titles: readonly (Column | string)[],
  rows: readonly (readonly string[])[],
  style: Style,
): string[] {
  if (rows.length === 0) return [];
  const columns = titles.map((title): Column => (typeof title === 'string' ? { title } : title));
  const table = new Table({
    chars: NO_LINES,
    colAligns: columns.map(({ right }) => (right ? 'right' : 'left')),
    style: { head: [], border: [], compact: true, 'padding-left': 0, 'padding-right': 2 },
  });
  table.push(
    columns.map(({ title }) => style.dim(title)),
    ...rows.map((row) => [...row]),
  );
  return table
    .toString()
    .split('\n')
    .map((line) => line.replace(/ +$/, ''));
}

/** A column, with the function that gives an item's cell. */
export type ColumnOf<Item> = readonly [title: Column | string, cell: (item: Item) => string | number];

/** `tableLines` with one row for each item. A column that is `false` is left out. */
export function tableOf<Item>(items: readonly Item[], style: Style, all: (ColumnOf<Item> | false)[]): string[] {
  const columns = all.filter((column) => column !== false);
  const titles = columns.map(([title]) => title);
  const rows = items.map((item) => columns.map(([, cell]) => `${cell(item)}`));
  return tableLines(titles, rows, style);
}

/** Formats aligned `name  value` lines. */
export function fieldLines(fields: readonly (readonly [name: string, value: string])[], style: Style): string[] {
  const width = Math.max(7, ...fields.map(([name]) => name.length)) + 2;
  return fields.map(([name, value]) => `${style.dim(name.padEnd(width))}${value}`);
}
