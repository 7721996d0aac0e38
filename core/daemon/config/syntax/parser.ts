import { SERVICE_SETTINGS, isSecretParameter, secretsIn } from '../../../base/passwords.js';
import { joinPath, MAX_PATH_BYTES, type Section } from '../directive-tree.js';
import type * as directives from '../../../base/directives/index.js';
import { HIDDEN, type ConfigProblem, type Origin, type Report } from '../errors.js';
import type { Line } from '../../../platform/text/decode.js';
import { trimInvisible, firstInvisible, visibleWord } from '../../../platform/text/invisible.js';

/** Maximum line length, excluding the newline. */
export const MAX_LINE_BYTES = 510;
/** Parsing stops after this many problems, because the file is probably not a configuration. */
const MAX_PROBLEMS = 50;

/** `key: value`, `name {` or `}`. */
const PLAIN_LINE = /^[ \t]*(?:(\w+)(?:: ([^\s{\0](?:[^{\0\r]*[^\s{\0])?)| \{)|\})\r?$/;

const trimEnd = (text: string): string => text.replace(/(?<![ \t])[ \t]+$/, '');
const bytesOf = (text: string): number => Buffer.byteLength(text);

interface ParserOptions {
  /** For suggestions. It is passed in, so that the client libraries do not load the tables. */
  readonly directives?: Pick<typeof directives, 'findDirective' | 'isSection'>;
  readonly anyLength?: boolean;
  readonly bracesInValues?: boolean;
}

/**
 * Parses corosync.conf: comments, `name {`, `key: value` and `}`, each on its own line. Any other line is reported and skipped, so
 * that one pass finds every error.
 */
export function parseLines(lines: readonly Line[], file: string, report: Report, options: ParserOptions): Section {
  const parser = new Parser(file, report, options);
  // The whole file would pass as one comment, or as one value.
  if (lines.length === 1 && /\r[^\r]/.test(lines[0]!.toString())) {
    const text = "the lines end with a carriage return alone; convert the file, for example with: tr '\\r' '\\n'";
    report.problem('parse', at({ file, line: 1 }), text);
    report.unbalanced = true;
    return parser.root;
  }
  for (const [index, line] of lines.entries()) {
    if (report.problems.length >= MAX_PROBLEMS) {
      report.problem(
        'parse',
        at({ file, line: index + 1 }),
        'too many errors, reading stopped here; is this a configuration?',
      );
      report.unbalanced = true;
      return parser.root;
    }
    parser.line(line, { file, line: index + 1 });
  }
  parser.end();
  return parser.root;
}

const at = (origin: Origin, key = '', value?: string) => ({ origin, key, ...(value === undefined ? {} : { value }) });

class Parser {
  readonly root: Section;
  /** The sections that are open, the outermost first, each with its path. */
  private readonly open: { section: Section; path: string }[];

  /** The previous line, if it was a single word; a lone `{` belongs to it. */
  private loneWord: { readonly text: string; readonly problem: ConfigProblem } | undefined;
  /** The number of sections written on one line, which remain open. */
  private oneLineSections = 0;

  constructor(
    file: string,
    private readonly report: Report,
    private readonly options: ParserOptions,
  ) {
    this.root = { kind: 'section', name: '', origin: { file, line: 0 }, items: [] };
    this.open = [{ section: this.root, path: '' }];
  }

  private get innermost(): { section: Section; path: string } {
    return this.open[this.open.length - 1]!;
  }

  line(written: Line, origin: Origin): void {
    const isBytes = typeof written !== 'string';
    const raw = isBytes ? written.toString('latin1') : written;
    if (!isBytes && this.plainLine(raw, origin)) return;
    const length = Buffer.byteLength(written);
    if (length > MAX_LINE_BYTES && !this.options.anyLength) {
      const text = `the line is ${length} bytes long; at most ${MAX_LINE_BYTES} are allowed, so shorten or split it`;
      this.report.problem('parse', at(origin, this.innermost.path), text);
      return;
    }
    if (raw.includes('\0')) {
      this.report.problem('parse', at(origin, this.innermost.path), 'the line has a NUL byte; remove it');
      return;
    }
    const line = trimEnd(raw.replace(/\r$/, ''));
    const content = this.withoutInvisibleIndent(line, origin);
    if (content === '' || content.startsWith('#')) return;
    const { loneWord } = this;
    this.loneWord = undefined;
    const brace = this.options.bracesInValues && /^[^{]*:/.test(content) ? -1 : content.indexOf('{');
    const colon = content.indexOf(':');
    if (this.isMalformedPassword(content, brace, colon)) {
      if (this.isOfSettings(content)) {
        const text =
          'write "NAME {", "KEY: VALUE" and "}" on lines of their own; for a value with "{", use KEY_from_file';
        return this.report.problem('parse', at(origin, this.innermost.path), text);
      }
      const remedy =
        this.open[1]?.path === 'fencing'
          ? 'for one that contains "{", use password_script'
          : 'no value can contain "{"';
      const text = `write a password as "KEY: VALUE" on its own line; ${remedy}`;
      return this.report.problem('parse', at(origin, this.innermost.path), text);
    }
    if (brace >= 0) this.sectionStart(content.slice(0, brace), content.slice(brace + 1), origin, loneWord);
    else if (colon >= 0) this.assignment(content.slice(0, colon), content.slice(colon + 1), origin, isBytes);
    else if (content.includes('}')) this.sectionEnd(content, origin);
    else this.unreadable(trimInvisible(content), origin);
  }

  /** A shortcut for most lines, because a plugin may parse a large section on the ring's thread. */
  private plainLine(raw: string, origin: Origin): boolean {
    const found = (this.options.anyLength || bytesOf(raw) <= MAX_LINE_BYTES) && PLAIN_LINE.exec(raw);
    if (!found) return false;
    const { section: parent, path } = this.innermost;
    const name = found[1];
    const value = found[2];
    if (name === undefined) {
      if (this.open.length === 1) return false;
      this.open.pop()!.section.lastLine = origin.line;
    } else if (this.isTooLong(path, name)) return false;
    else if (value !== undefined) parent.items.push({ kind: 'assignment', key: name, value, origin });
    // There, the name may be a malformed password.
    else if (this.open[1]?.path === 'fencing') return false;
    else this.openSection(name, origin);
    this.loneWord = undefined;
    return true;
  }

  private visibleName(written: string, origin: Origin): string {
    const char = firstInvisible(written);
    const name = char === undefined ? written : visibleWord(written);
    if (name === written || name === '') return written;
    this.report.warnOfInvisible(at(origin, joinPath(this.innermost.path, written)), char!);
    return name;
  }

  private isTooLong(path: string, name: string): boolean {
    return !this.options.anyLength && bytesOf(path) + bytesOf(name) + 1 > MAX_PATH_BYTES;
  }

  private isOfSettings(content: string): boolean {
    return this.open[1]?.path === SERVICE_SETTINGS || content.startsWith(SERVICE_SETTINGS);
  }

  /** The usual errors would quote the line. */
  private isMalformedPassword(content: string, brace: number, colon: number): boolean {
    const isName = (end: number): boolean =>
      /^[\w./:-]+$/.test(visibleWord(content.slice(0, end).replace(/:\s*$/, '')));
    if (brace < 0 && (content === '}' || (colon > 0 && isName(colon)))) return false;
    const isFencing = this.open[1]?.path === 'fencing' || /^fencing\b/.test(content);
    if (!isFencing && content.slice(brace + 1).trim() === '' && isName(brace)) return false;
    if (this.isOfSettings(content)) return true;
    if (this.innermost.path === 'totem' && brace > 0 && /^key\b/.test(content)) return true;
    // Elsewhere, `token` is a timeout.
    const rest = isFencing ? content : content.replace(/token/gi, '');
    return rest.split(/\W+/).slice(0, -1).some(isSecretParameter) || secretsIn('', rest).length > 0;
  }

  /** Web pages and word processors indent with Unicode spaces that Corosync does not accept. */
  private withoutInvisibleIndent(line: string, origin: Origin): string {
    const content = line.replace(/^[ \t]+/, '');
    if (/^[!-~]/.test(content)) return content;
    const start = trimInvisible(content);
    const skipped = start === '' ? content : content.slice(0, content.indexOf(start));
    const char = firstInvisible(skipped);
    if (char === undefined) return content;
    this.report.warnOfInvisible(at(origin), char);
    return content.slice(skipped.length);
  }

  private unreadable(content: string, origin: Origin): void {
    const { section, path } = this.innermost;
    const [, key, value] = /^([\w.-]+)[ \t]*(?:[ \t]|[=\uff1a][ \t]*)([^=].*)$/.exec(content) ?? [];
    const directive = key === undefined ? undefined : this.options.directives?.findDirective(joinPath(path, key));
    const shown = directive?.secret === true ? `${key!} ${HIDDEN}` : content;
    const meant = directive === undefined ? undefined : `write "${key!}: ${directive.secret ? 'VALUE' : value!}"`;
    const text = `"${shown}" is neither a section ("name {"), a key ("key: value") nor a closing "}"; ${meant ?? 'complete or remove the line'}`;
    this.report.problem('parse', at(origin), text);
    // Record the intended assignment, so that it is not also reported as missing.
    if (meant !== undefined) section.items.push({ kind: 'assignment', key: key!, value: value!, origin });
    if (/^[\w-]+$/.test(content)) {
      this.loneWord = { text: content, problem: this.report.problems[this.report.problems.length - 1]! };
    }
  }

  private sectionStart(before: string, after: string, origin: Origin, loneWord: Parser['loneWord']): void {
    const { path: parentPath } = this.innermost;
    // Corosync strips trailing spaces, colons and braces from a name, but never its first character.
    let name = this.visibleName(before.replace(/(?<![ \t:])[ \t:]+$/, '') || before.slice(0, 1), origin);
    if (name === '' && after.trim() === '' && loneWord !== undefined) {
      name = loneWord.text;
      const text = `a section begins on one line; write "${name} {"`;
      this.report.problems.splice(this.report.problems.indexOf(loneWord.problem), 1, { ...loneWord.problem, text });
    } else if (name === '') {
      this.report.problem('parse', at(origin, parentPath), 'a "{" needs the name of a section before it');
    }
    const path = joinPath(parentPath, name);
    if (after.trim() !== '') {
      const text = `nothing may follow a "{", but "${after.trim()}" does; write it on a line of its own`;
      this.report.problem('parse', at(origin, path), text);
      if (after.trimEnd().endsWith('}')) this.oneLineSections++;
    }
    if (this.isTooLong(parentPath, name)) {
      this.report.problem('parse', at(origin, path), `the path of this section is longer than ${MAX_PATH_BYTES} bytes`);
    }
    this.openSection(name, origin);
  }

  private openSection(name: string, origin: Origin): void {
    const { section: parent, path } = this.innermost;
    const section: Section = { kind: 'section', name, origin, items: [] };
    parent.items.push(section);
    this.open.push({ section, path: joinPath(path, name) });
  }

  private assignment(before: string, after: string, origin: Origin, isBytes: boolean): void {
    const { section, path } = this.innermost;
    const key = this.visibleName(trimEnd(before), origin);
    const value = after.replace(/^[ \t]+/, '');
    if (key === '') {
      this.report.problem('parse', at(origin, path, value), 'a ":" needs the name of a key before it');
      return;
    }
    if (this.isTooLong(path, key)) {
      const text = `the path of this key is longer than ${MAX_PATH_BYTES} bytes`;
      this.report.problem('parse', at(origin, joinPath(path, key)), text);
      return;
    }
    section.items.push({ kind: 'assignment', key, value, ...(isBytes && { isBytes }), origin });
  }

  private sectionEnd(written: string, origin: Origin): void {
    const content = trimInvisible(written);
    if (content !== written) this.report.warnOfInvisible(at(origin), firstInvisible(written)!);
    if (content !== '}') {
      const text = `a "}" must be alone on its line, but this one is "${content}"`;
      this.report.problem('parse', at(origin, this.innermost.path), text);
    }
    if (this.open.length === 1) {
      this.report.unbalanced = true;
      this.report.problem('parse', at(origin), 'this "}" closes nothing; remove it, or a "}" above it');
      return;
    }
    this.open.pop()!.section.lastLine = origin.line;
  }

  end(): void {
    const isSection = (path: string): boolean => this.options.directives?.isSection(path) === true;
    const unclosed = this.open.slice(1);
    if (unclosed.length > 0 || this.oneLineSections > 0) this.report.unbalanced = true;
    // Sections on one line were reported.
    for (const { section, path } of unclosed.slice(0, Math.max(0, unclosed.length - this.oneLineSections))) {
      const misplaced = section.items.find(
        (item) => item.kind === 'section' && isSection(item.name) && !isSection(joinPath(path, item.name)),
      );
      const where = misplaced === undefined ? '' : `, before line ${misplaced.origin.line} probably`;
      this.report.problem('parse', at(section.origin, path), `this section is never closed; add its "}"${where}`);
    }
  }
}
