import { readFileSync } from 'node:fs';
import { tableRows } from '../../../packaging/man/tables.js';

/** The text below a second-level heading of a page of the manual. */
export function sectionOf(page: string, heading: string): string {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  const section = text.split(/^## /m).find((one) => one.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`docs/${page} has no section "${heading}"`);
  return section;
}

/** The cells of the table rows that begin with a number or a name in backquotes. */
export function rowsOf(text: string): string[][] {
  return tableRows(text).filter(([first]) => /^[\d`]/.test(first!));
}

export function quotedIn(text: string): string[] {
  return [...text.matchAll(/`([^`]+)`/g)].map(([, name]) => name!);
}
