import type { Section } from './directive-tree.js';
import { findDirective, isSection } from './directives/index.js';
import type { Report } from './errors.js';
import { parseLines } from './syntax/parser.js';

/**
 * Parses corosync.conf, and suggests corrections from the table of directives.
 * @param byteLines the lines that were decoded as Latin-1
 */
export function parseCorosyncConf(
  text: string,
  file: string,
  report: Report,
  byteLines?: ReadonlySet<number>,
): Section {
  return parseLines(text.split('\n'), file, report, { byteLines, directives: { findDirective, isSection } });
}
