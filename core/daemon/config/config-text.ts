import { dirname } from 'node:path';
import type { ConfigLine, ConfigSection, ParsedSection } from '../../base/config-tree.js';
import { collect } from './collect.js';
import { joinPath, type Assignment, type Section } from './directive-tree.js';
import { findDirective, type DirectivePath, type KeyIn } from '../../base/directives/index.js';
import { ConfigError, Report } from './errors.js';
import { parseCorosyncConf } from './parser.js';
import type { ConfigSource } from './sources/source.js';
import { directiveLines, linesIn, sectionsAt } from './syntax/tree.js';
import { configBytes, linesOf } from '../../platform/text/decode.js';
import { readValue } from './values.js';

const INDENT = '  ';

type Item = Section | Assignment;

/**
 * A corosync.conf that is edited line by line, so that its comments, layout and line endings stay as they are. A section of `root`
 * stays valid and up to date until it is removed. An edit that the format cannot express throws, and changes nothing.
 */
export class ConfigText {
  /** Without the newline. A line that is not UTF-8 keeps its bytes. */
  private lines: readonly Buffer[] = [];
  private readonly lineEnd: string;
  private readonly top: Section;
  /** The item that begins on each line. It keeps its identity when the text is parsed again. */
  private readonly items = new WeakMap<Buffer, Item>();

  /**
   * @param file the name for messages
   * @throws Error with the line and the remedy, if the syntax is wrong
   */
  constructor(
    bytes: Uint8Array,
    private readonly file: string,
  ) {
    const content = configBytes(bytes);
    this.lineEnd = content.includes('\r\n') ? '\r' : '';
    this.top = { kind: 'section', name: '', origin: { file, line: 0 }, items: [] };
    this.use(linesOf(content).map((line) => Buffer.from(line)));
  }

  /** The edited file. UTF-16 has become UTF-8. */
  get bytes(): Buffer {
    return joined(this.lines);
  }

  /** The tree of the whole file. */
  get root(): ParsedSection {
    return this.top;
  }

  /** The value in effect of a directive such as `totem.token`. */
  get(path: DirectivePath): string | undefined {
    return this.all(path).at(-1);
  }

  /** The values of a directive in all its sections, as the daemon reads them. An invalid one stays as it is written. */
  all(path: DirectivePath): string[] {
    const directive = findDirective(path);
    return directiveLines(this.top, path).map(({ value }) => {
      const report = new Report();
      const entry = directive && readValue(directive, { key: path, value, origin: this.top.origin }, path, report);
      return entry === undefined || report.problems.length > 0 ? value : `${entry.value}`;
    });
  }

  /** @internal Equal for two files that differ only in comments, layout and `config_version`. */
  get settings(): string {
    const of = ({ name, items }: Section): unknown[] =>
      items
        .filter((item) => name !== 'totem' || item.kind === 'section' || item.key !== 'config_version')
        .map((item) => (item.kind === 'section' ? [item.name, of(item)] : [item.key, item.value]));
    return JSON.stringify(of(this.top));
  }

  /** @internal */
  hasSection(name: string): boolean {
    return sectionsAt(this.top, name).length > 0;
  }

  /** Sets a directive, adding its sections if they are missing. Without a value it deletes the directive. */
  set(path: DirectivePath, value: string | number | undefined): void {
    const found = directiveLines(this.top, path);
    if (value === undefined || found.length > 0) return this.replace(found, value);
    const names = path.split('.');
    let lines = [this.assignment(names.pop()!, value)];
    const parent = (): Section | undefined =>
      names.length === 0 ? this.top : sectionsAt(this.top, names.join('.'))[0];
    while (parent() === undefined) lines = block(names.pop()!, lines, INDENT);
    this.append(parent()!, lines);
  }

  /** Sets a key in one section. Without a value it deletes the key. */
  setIn(section: ConfigSection, key: string, value: string | number | undefined): void {
    const found = linesIn(section, key);
    if (value === undefined || found.length > 0) this.replace(found, value);
    else this.append(this.own(section), [this.assignment(key, value)]);
  }

  /** Adds a section at the end of `parent`, indented like the last one of that name, and returns it. */
  addSection(
    parent: ConfigSection,
    name: string,
    fields: readonly (readonly [key: string, value: string | number])[] = [],
  ): ParsedSection {
    const outer = this.own<Section>(parent);
    const last = sectionsAt(outer, this.checkedName(name)).at(-1);
    const step = last === undefined ? INDENT : this.innerIndent(last).slice(this.indentAt(last).length);
    const lines = block(
      name,
      fields.map(([key, value]) => this.assignment(key, value)),
      step,
    );
    const needsGap = outer === this.top && Boolean(this.lines[this.endOf(outer) - 1]?.toString().trim());
    this.append(outer, needsGap ? ['', ...lines] : lines);
    return outer.items.at(-1) as Section;
  }

  /** Deletes a line, or a section with the comments inside it. */
  remove(item: ConfigSection | ConfigLine): void {
    const own = this.own(item);
    const first = own.origin.line - 1;
    const last = own.kind === 'section' ? this.endOf(own) : first;
    this.use(this.lines.filter((_line, at) => at < first || at > last));
  }

  /** @internal Adds a section to the nodelist. */
  addNode(fields: readonly (readonly [key: KeyIn<'nodelist.node'>, value: string | number])[]): void {
    this.addSection(sectionsAt(this.top, 'nodelist').at(-1)!, 'node', fields);
  }

  /** @internal Like `setIn`, in the node section at this position. */
  setInNode(position: number, key: KeyIn<'nodelist.node'>, value: string | number | undefined): void {
    this.setIn(sectionsAt(this.top, 'nodelist.node')[position]!, key, value);
  }

  /** @internal */
  removeNode(position: number): void {
    this.remove(sectionsAt(this.top, 'nodelist.node')[position]!);
  }

  /** @internal Deletes the items that `find` returns, or gives them its values. Returns their paths. */
  edit(find: (root: Section) => readonly { readonly item: object; readonly value?: string }[]): string[] {
    const values = new Map(find(this.top).map(({ item, value }) => [item, value]));
    const foundIn = ({ items }: Section, outer: string): { item: Item; path: string }[] =>
      items.flatMap((item) => {
        const path = joinPath(outer, item.kind === 'section' ? item.name : item.key);
        if (values.has(item)) return { item, path };
        return item.kind === 'section' ? foundIn(item, path) : [];
      });
    const found = foundIn(this.top, '');
    for (const { item } of found) {
      if (item.kind === 'section') this.remove(item);
      else this.replace([item], values.get(item));
    }
    return found.map(({ path }) => path);
  }

  /** @internal For loading the text as if it were this file. */
  asSource(file: string): ConfigSource {
    return { name: file, directory: dirname(file), read: async (report) => ({ root: this.tree(report) }) };
  }

  /** @internal */
  tree(report: Report, lines = this.lines): Section {
    return parseCorosyncConf(joined(lines), this.file, report);
  }

  /** @internal The warning for each unknown key or section, by path. */
  unknownDirectives(): ReadonlyMap<string, string> {
    const report = new Report();
    collect(this.top, report);
    return report.unknown;
  }

  private use(lines: readonly Buffer[]): void {
    const report = new Report();
    const root = this.tree(report, lines);
    if (report.problems.length > 0) throw new ConfigError(report.problems);
    const kept = (item: Item): Item => {
      const line = lines[item.origin.line - 1]!;
      if (!this.items.has(line)) this.items.set(line, item);
      return Object.assign(this.items.get(line)!, item, item.kind === 'section' ? { items: item.items.map(kept) } : {});
    };
    Object.assign(this.top, { items: root.items.map(kept) });
    this.lines = lines;
  }

  /** The line numbers of any other item would select the wrong lines. */
  private own<Own extends Item>(item: ConfigSection | ConfigLine): Own {
    const line = this.lines[((item as Partial<Item>).origin?.line ?? 0) - 1];
    if (item === this.top || (line !== undefined && this.items.get(line) === item)) return item as Own;
    const name = item.kind === 'section' ? item.name : item.key;
    throw this.refusal(name, 'was removed or replaced, or is from another text; look it up in "root" again');
  }

  private replace(found: readonly ConfigLine[], value: string | number | undefined): void {
    const lines = [...this.lines];
    for (const item of found.map((one) => this.own<Assignment>(one)).reverse()) {
      if (item.value === `${value}` && value !== undefined) continue;
      const written = value === undefined ? [] : [this.line(this.indentAt(item) + this.assignment(item.key, value))];
      lines.splice(item.origin.line - 1, 1, ...written);
    }
    this.use(lines);
  }

  private append(section: Section, lines: readonly string[]): void {
    const indent = this.innerIndent(section);
    this.use(this.lines.toSpliced(this.endOf(section), 0, ...lines.map((line) => this.line(`${indent}${line}`))));
  }

  /** The message omits the value, which may be a password. */
  private assignment(key: string, value: string | number): string {
    if (/[{\n\0]|^[ \t]|[ \t\r]$/.test(`${value}`))
      throw this.refusal(key, 'a value cannot have "{", a line break, or a space at either end; choose another');
    return `${this.checkedName(key)}: ${value}`;
  }

  private checkedName(name: string): string {
    if (/^[\w./-]+$/.test(name)) return name;
    throw this.refusal(name, 'is not a valid name; use letters, digits and . _ - /');
  }

  private refusal(key: string, text: string): ConfigError {
    return new ConfigError([{ origin: this.top.origin, stage: 'parse', key, text }]);
  }

  private line(text: string): Buffer {
    return Buffer.from(`${text}${this.lineEnd}`);
  }

  /** The index of the line that closes a section. */
  private endOf(section: Section): number {
    const { lines } = this;
    return section === this.top ? lines.length - Number(lines.at(-1)?.length === 0) : section.lastLine! - 1;
  }

  private indentAt({ origin }: Item): string {
    return /^[ \t]*/.exec(this.lines[origin.line - 1]!.toString('latin1'))![0];
  }

  private innerIndent(section: Section): string {
    if (section === this.top) return '';
    const last = section.items.at(-1);
    return last === undefined ? `${this.indentAt(section)}${INDENT}` : this.indentAt(last);
  }
}

function joined(lines: readonly Buffer[]): Buffer {
  return Buffer.from(lines.map((line) => line.toString('latin1')).join('\n'), 'latin1');
}

function block(name: string, lines: readonly string[], step: string): string[] {
  return [`${name} {`, ...lines.map((line) => step + line), '}'];
}
