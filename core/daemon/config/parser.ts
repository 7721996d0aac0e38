import type { Section } from './directive-tree.js';
import { findDirective, isSection } from '../../base/directives/index.js';
import type { Report } from './errors.js';
import { parseLines } from './syntax/parser.js';
import { linesOf } from '../../platform/text/decode.js';

/** Parses the text of a corosync.conf, or its `configBytes`. It suggests corrections from the table of directives. */
export function parseCorosyncConf(content: string | Buffer, file: string, report: Report): Section {
  const lines = typeof content === 'string' ? content.split('\n') : linesOf(content);
  return parseLines(lines, file, report, { directives: { findDirective, isSection } });
}
