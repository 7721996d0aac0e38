import stringWidth from 'string-width';
import type { Style } from './style.js';

export interface Column {
  readonly title: string;
  /** Align to the right, for numbers. */
  readonly right?: true;
}

/** A column of numbers. */
export const right = (title: string): Column => ({ title, right: true });

/**
 * Formats a table without borders, so that other programs can cut and sort it. Cells may have colors and several lines. Returns no lines if there are no
 * rows.
 */
export function tableLines(
  titles: readonly (Column | string)[],
  rows: readonly (readonly string[])[],
  style: Style,
): string[] {
  if (rows.length === 0) return [];
  const columns = titles.map((title): Column => (typeof title === 'string' ? { title } : title));
  const lines = [columns.map(({ title }) => style.dim(title)), ...rows].flatMap((row) => {
    const cells = row.map((cell) => cell.split('\n'));
    const length = Math.max(...cells.map((cell) => cell.length));
    return Array.from({ length }, (_, line) => cells.map((cell) => cell[line] ?? ''));
  });
  const widths = lines.map((line) => line.map(widthOf));
  const widest: number[] = [];
  for (const line of widths) line.forEach((width, at) => (widest[at] = Math.max(width, widest[at] ?? 0)));
  return lines.map((line, number) => {
    const padded = line.map((text, at) => {
      const padding = ' '.repeat(widest[at]! - widths[number]![at]!);
      return columns[at]?.right ? padding + text : text + padding;
    });
    return padded.join('  ').trimEnd();
  });
}

/** The library compiles its expressions anew for each text. */
const widthOf = (text: string): number => (/^[ -~]*$/.test(text) ? text.length : stringWidth(text));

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
