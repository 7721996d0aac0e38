import { dirname } from 'node:path';
import { decodeText } from '../base/text-encoding.js';
import { collect } from './collect.js';
import { assignmentsIn, joinPath, sectionsIn } from './directive-tree.js';
import type { Assignment, Section } from './directive-tree.js';
import { ConfigError, Report } from './errors.js';
import { parseCorosyncConf } from './parser.js';
import type { ConfigSource } from './sources/source.js';

const INDENT = '  ';

/** The keys and values of a new section. */
export type Fields = readonly (readonly [key: string, value: string | number])[];

/** A corosync.conf that is edited line by line, so that its comments, layout and line endings stay as they are. */
export class ConfigText {
  /** Without the newline. A line that is not UTF-8 keeps its bytes. */
  private readonly lines: Buffer[];
  private readonly lineEnd: string;
  private root!: Section;

  /** @throws ConfigError if the syntax is wrong */
  constructor(
    bytes: Uint8Array,
    private readonly file: string,
  ) {
    const { text, byteLines } = decodeText(Buffer.from(bytes));
    this.lines = text.split('\n').map((line, at) => Buffer.from(line, byteLines.has(at + 1) ? 'latin1' : 'utf8'));
    this.lineEnd = text.includes('\r\n') ? '\r' : '';
    this.parse();
  }

  get bytes(): Buffer {
    return Buffer.from(this.lines.map((line) => line.toString('latin1')).join('\n'), 'latin1');
  }

  /** The value in effect of a path such as `totem.token`. */
  get(path: string): string | undefined {
    return this.assignments(path).at(-1)?.value;
  }

  /** The values of a key in all its sections. */
  all(path: string): string[] {
    return this.assignments(path).map(({ value }) => value);
  }

  /** Equal for two files that differ only in comments, layout and `config_version`. */
  get settings(): string {
    const of = ({ name, items }: Section): unknown[] =>
      items
        .filter((item) => name !== 'totem' || item.kind === 'section' || item.key !== 'config_version')
        .map((item) => (item.kind === 'section' ? [item.name, of(item)] : [item.key, item.value]));
    return JSON.stringify(of(this.root));
  }

  hasSection(name: string): boolean {
    return this.sections([name]).length > 0;
  }

  /** Sets a key, adding its sections if they are missing. Without a value it deletes the key. */
  set(path: string, value: string | number | undefined): void {
    const names = path.split('.');
    const key = names.pop()!;
    const found = this.assignments(path);
    if (value === undefined || found.length > 0) return this.replace(found, value);
    for (let depth = 1; depth <= names.length; depth++) {
      if (this.sections(names.slice(0, depth)).length > 0) continue;
      this.append(this.sections(names.slice(0, depth - 1))[0]!, [`${names[depth - 1]!} {`, '}']);
    }
    this.append(this.sections(names)[0]!, [`${key}: ${value}`]);
  }

  /** Adds a section to the nodelist, indented like the last one. */
  addNode(fields: Fields): void {
    const nodelist = this.sections(['nodelist']).at(-1)!;
    const last = this.sections(['nodelist', 'node']).at(-1);
    const step = last === undefined ? INDENT : this.innerIndent(last).slice(this.indentAt(last).length);
    this.append(nodelist, ['node {', ...fields.map(([key, value]) => `${step}${key}: ${value}`), '}']);
  }

  /** Like `set`, in the node section at this position. */
  setInNode(position: number, key: string, value: string | number | undefined): void {
    const node = this.sections(['nodelist', 'node'])[position]!;
    const found = assignmentsIn(node.items).filter((item) => item.key === key);
    if (value === undefined || found.length > 0) this.replace(found, value);
    else this.append(node, [`${key}: ${value}`]);
  }

  /** Deletes a node section with the comments inside it. */
  removeNode(position: number): void {
    this.remove(this.sections(['nodelist', 'node'])[position]!);
  }

  /** Deletes the items that `find` returns, or gives them its values. Returns their paths. */
  edit(find: (root: Section) => readonly { readonly item: object; readonly value?: string }[]): string[] {
    const values = new Map(find(this.root).map(({ item, value }) => [item, value]));
    const foundIn = ({ items }: Section, outer: string): { item: Section | Assignment; path: string }[] =>
      items.flatMap((item) => {
        const path = joinPath(outer, item.kind === 'section' ? item.name : item.key);
        if (values.has(item)) return { item, path };
        return item.kind === 'section' ? foundIn(item, path) : [];
      });
    const found = foundIn(this.root, '');
    // From the end, so that the line numbers of the others stay valid.
    for (const { item } of [...found].reverse()) {
      if (item.kind === 'section') this.remove(item);
      else this.replace([item], values.get(item));
    }
    return found.map(({ path }) => path);
  }

  /** For loading the text as if it were this file. */
  asSource(file: string): ConfigSource {
    return { name: file, directory: dirname(file), read: async (report) => ({ root: this.tree(report) }) };
  }

  tree(report: Report): Section {
    const { text, byteLines } = decodeText(this.bytes);
    return parseCorosyncConf(text, this.file, report, byteLines);
  }

  /** The warning for each unknown key or section, by path. */
  unknownDirectives(): ReadonlyMap<string, string> {
    const report = new Report();
    collect(this.root, report);
    return report.unknown;
  }

  private parse(): void {
    const report = new Report();
    this.root = this.tree(report);
    if (report.problems.length > 0) throw new ConfigError(report.problems);
  }

  private sections(names: readonly string[]): Section[] {
    return names.reduce((outer, name) => outer.flatMap(({ items }) => sectionsIn(items, name)), [this.root]);
  }

  private assignments(path: string): Assignment[] {
    const names = path.split('.');
    const key = names.pop()!;
    return this.sections(names).flatMap(({ items }) => assignmentsIn(items).filter((item) => item.key === key));
  }

  private replace(found: readonly Assignment[], value: string | number | undefined): void {
    for (const item of [...found].reverse()) {
      if (item.value === `${value}` && value !== undefined) continue;
      const lines = value === undefined ? [] : [this.line(`${this.indentAt(item)}${item.key}: ${value}`)];
      this.lines.splice(item.origin.line - 1, 1, ...lines);
    }
    this.parse();
  }

  private remove(section: Section): void {
    this.lines.splice(section.origin.line - 1, this.endOf(section) - section.origin.line + 2);
    this.parse();
  }

  private append(section: Section, lines: readonly string[]): void {
    const indent = this.innerIndent(section);
    this.lines.splice(this.endOf(section), 0, ...lines.map((line) => this.line(`${indent}${line}`)));
    this.parse();
  }

  private line(text: string): Buffer {
    return Buffer.from(`${text}${this.lineEnd}`);
  }

  /** The index of the line that closes a section. Only comments and blank lines can follow its last item. */
  private endOf(section: Section): number {
    const { lines } = this;
    if (section === this.root) return lines.length - Number(lines.at(-1)!.length === 0);
    const last = section.items.at(-1) ?? section;
    const from = last.kind === 'section' && last !== section ? this.endOf(last) + 1 : last.origin.line;
    return lines.findIndex((line, at) => at >= from && /^[^#]*\}/.test(line.toString('latin1')));
  }

  private indentAt({ origin }: Section | Assignment): string {
    return /^[ \t]*/.exec(this.lines[origin.line - 1]!.toString('latin1'))![0];
  }

  private innerIndent(section: Section): string {
    if (section === this.root) return '';
    const last = section.items.at(-1);
    return last === undefined ? `${this.indentAt(section)}${INDENT}` : this.indentAt(last);
  }
}
