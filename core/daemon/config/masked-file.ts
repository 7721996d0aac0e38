import type { ParsedSection } from '../../base/config-tree.js';
import { MASK, SERVICE_SETTINGS, lineWithoutPasswords, xmlWithoutPasswords } from '../../base/passwords.js';
import { PARAMETER_SECTIONS } from '../../base/service-table.js';
import { itemsBelow, parseConfig, sectionsAt } from './syntax/tree.js';

/**
 * The text of a corosync.conf or cluster.conf for a recording. The sections with programs' parameters stay, because their plugins
 * multicast them, and a replay must send the same.
 */
export function fileWithoutPasswords(text: string): string {
  if (text.trimStart().startsWith('<')) return xmlWithoutPasswords(text);
  const { root, lines, problems, isBalanced } = parseConfig(text);
  // Without its own end, such a section would take in the ones after it.
  const kept = isBalanced ? PARAMETER_SECTIONS.flatMap((name) => sectionsAt(root, name)) : [];
  const hidden = itemsBelow(root).filter(
    (item): item is ParsedSection => item.kind === 'section' && item.name === SERVICE_SETTINGS,
  );
  const malformed = new Set(problems.map(({ line }) => line));
  const parsed = new Set(itemsBelow(root).map(({ origin }) => origin.line));
  const shown = (written: string, line: number): string => {
    if (malformed.has(line)) return withoutWords(written);
    if (hidden.some((section) => spans(section, line))) return written.replace(/([:#])(?!\s*\{).*/s, `$1 ${MASK}`);
    if (kept.some((section) => spans(section, line))) return written;
    // The parser gives up after many problems.
    return problems.length === 0 || parsed.has(line) ? lineWithoutPasswords(written) : withoutWords(written);
  };
  return lines.map((written, at) => shown(written, at + 1)).join('\n');
}

const spans = ({ origin, lastLine }: ParsedSection, line: number): boolean =>
  origin.line <= line && line <= (lastLine ?? Infinity);

/** Any word of a line that is not understood may be a password. */
const withoutWords = (line: string): string => line.replace(/[^\s#:{}]+/g, MASK);
