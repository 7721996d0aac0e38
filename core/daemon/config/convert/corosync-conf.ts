import { CLUSTER_DOCUMENT_KEY, CLUSTER_LINES_KEY } from '../../../base/cluster-document.js';
import { joinPath, type Assignment, type Section } from '../directive-tree.js';
import { findDirective } from '../../../base/directives/index.js';
import { MAX_LINE_BYTES } from '../syntax/parser.js';
import { HIDDEN, type Report } from '../errors.js';

/** Formats sections as corosync.conf. Values that the format cannot represent are omitted with a warning. */
export function corosyncConfText(root: Section, report: Report): string {
  return root.items.flatMap((item) => linesOf(item, '', '', report)).join('');
}

function linesOf(item: Assignment | Section, path: string, indent: string, report: Report): string[] {
  if (item.kind === 'assignment') return lineOf(item, joinPath(path, item.key), indent, report);
  const inner = joinPath(path, item.name);
  const lines = item.items.flatMap((one) => linesOf(one, inner, `${indent}\t`, report));
  return lines.length === 0 ? [] : [`${indent}${item.name} {\n`, ...lines, `${indent}}\n`];
}

function lineOf({ key, value, origin }: Assignment, path: string, indent: string, report: Report): string[] {
  // These keys hold the whole cluster.conf, for cman's clients.
  if (path === CLUSTER_DOCUMENT_KEY || path === CLUSTER_LINES_KEY) return [];
  const line = `${indent}${key}: ${value}`;
  const why =
    Buffer.byteLength(line) > MAX_LINE_BYTES
      ? `is longer than a line may be, ${MAX_LINE_BYTES} bytes`
      : /^\s|\s$|[{\n\r]/.test(value)
        ? 'has surrounding whitespace, a "{" or a newline, which corosync.conf cannot represent'
        : undefined;
  if (why === undefined) return [`${line}\n`];
  const shown = findDirective(path)?.secret === true ? HIDDEN : value;
  report.warn({ origin, key: path, value: shown }, `${why}; it is left out`);
  return [];
}
