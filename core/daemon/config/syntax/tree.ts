import type { ConfigLine, ConfigSection, ParsedLine, ParsedSection } from '../../../base/config-tree.js';
import type { DirectivePath } from '../../../base/directives/index.js';
import { Report } from '../errors.js';
import { visible, visibleWord } from '../../../platform/text/invisible.js';
import { parseLines } from './parser.js';

/** A text in the format of corosync.conf. */
export interface ParsedConfig {
  /** The whole file. With `problems`, items may be missing or in the wrong section. */
  readonly root: ParsedSection;
  /** The syntax errors, each with its cause and remedy. */
  readonly problems: readonly { readonly line: number; readonly text: string }[];
  /** @internal Whether every section is closed exactly once. */
  readonly isBalanced: boolean;
  /** @internal The text as the parser has divided it. Line 1 is at index 0. */
  readonly lines: readonly string[];
}

/**
 * Parses a text with the daemon's parser. It does not throw, and checks neither directives nor Corosync's limits of length.
 * @param options `bracesInValues` is for a plugin's own file: a `{` after a colon is then part of the value, and begins no section
 */
export function parseConfig(text: string, options: { readonly bracesInValues?: boolean } = {}): ParsedConfig {
  const report = new Report();
  const lines = text.replace(/^\ufeff+/, '').split('\n');
  // The limits count the bytes of the file, which a decoded text no longer tells.
  const root = parseLines(lines, '', report, { ...options, anyLength: true });
  const problems = report.problems.map((problem) => ({ line: problem.origin.line, text: visible(problem.text) }));
  return { root, problems, isBalanced: !report.unbalanced, lines };
}

/** All sections at a path such as `nodelist.node` below `parent`, in the order of the file. `*` stands for any one name. */
export function sectionsAt<Section extends ConfigSection>(parent: Section, path: string): Section[] {
  const inner = ({ items }: Section, name: string) =>
    items.filter((item): item is Section => item.kind === 'section' && (name === '*' || item.name === name));
  return path.split('.').reduce((outer, name) => outer.flatMap((section) => inner(section, name)), [parent]);
}

export function linesIn({ items }: ConfigSection, key: string): ConfigLine[] {
  return items.filter((item): item is ConfigLine => item.kind === 'assignment' && item.key === key);
}

/** All lines and sections below `parent` at any depth, the outer ones first. */
export function itemsBelow(parent: ParsedSection): (ParsedLine | ParsedSection)[] {
  const all = [...parent.items];
  for (const item of all) if (item.kind === 'section') for (const inner of item.items) all.push(inner);
  return all;
}

/** The lines of a directive in all its sections. As in cmap, `quorum.device {` stands for two nested sections. */
export function directiveLines(root: ConfigSection, path: DirectivePath): ConfigLine[] {
  const find = ({ items }: ConfigSection, rest: string): ConfigLine[] =>
    items.flatMap((item) => {
      if (item.kind === 'assignment') return item.key === rest ? item : [];
      return rest.startsWith(`${item.name}.`) ? find(item, rest.slice(item.name.length + 1)) : [];
    });
  return find(root, path);
}

/** The value of a key as it is written. If the section repeats the key, the last line counts. */
export function valueIn(section: ConfigSection | undefined, key: string): string | undefined {
  return section && linesIn(section, key).at(-1)?.value;
}

/** Like `valueIn`, for a name, a number or a keyword: the daemon ignores invisible characters in those. */
export function wordIn(section: ConfigSection | undefined, key: string): string | undefined {
  const value = valueIn(section, key);
  return value && visibleWord(value);
}

/** Like `wordIn`, for one of the daemon's directives, whose section may be repeated. */
export function directiveWord(root: ConfigSection, path: DirectivePath): string | undefined {
  const value = directiveLines(root, path).at(-1)?.value;
  return value && visibleWord(value);
}
