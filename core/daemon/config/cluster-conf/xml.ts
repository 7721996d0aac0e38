import { SaxesParser } from 'saxes';
import { ConfigError, type Origin, type Report } from '../errors.js';
import { firstInvisible } from '../../../platform/text/invisible.js';
import type { ClusterElement } from './element.js';

/** The deepest trees are those of resources, and have about ten levels. */
const MAX_DEPTH = 50;
/** Maximum characters of a name in a message. */
const MAX_NAME = 100;

/** Remedies for the parser's errors; the other errors are self-explanatory. */
const ADVICE: readonly (readonly [complaint: RegExp, advice: string])[] = [
  [/entity/, 'write "&amp;" for a literal "&"'],
  [/unquoted attribute|attribute without value/, 'write an attribute as name="value"'],
  [/no whitespace between attributes/, 'put a space between two attributes, and check the quotation marks before'],
  [/duplicate attribute/, 'remove one of the two'],
  [/only one root/, 'put everything into one <cluster>'],
  [/root element/, 'a cluster.conf has a <cluster> with all the rest in it'],
  [/malformed comment/, 'a comment is <!-- TEXT -->, without "--" in the text'],
  [/disallowed character/, 'check the quotation marks and the ">" before; in a value write "&lt;" for "<"'],
];

/** Harmless errors: text outside the root element, and content before the declaration. */
const TOLERATED = /outside of root node|XML declaration must|before root/;

/**
 * Parses XML into a tree of elements.
 * @throws ConfigError at the first syntax error, because later errors would be spurious
 */
export function parseClusterXml(text: string, file: string, report: Report): ClusterElement {
  return new XmlReader(text, file, report).read();
}

class XmlReader {
  private readonly parser = new SaxesParser();
  /** The start offset of each line, and the index of the line that was looked up last. */
  private readonly lineStarts: number[];
  private line = 0;
  private readonly open: ClusterElement[] = [];
  private root: ClusterElement | undefined;
  /** The element that ended last. */
  private closed: ClusterElement | undefined;
  /** The offset at which the search for the next attribute starts. */
  private next = 0;
  private warnedOfText = false;

  constructor(
    private readonly text: string,
    private readonly file: string,
    private readonly report: Report,
  ) {
    this.lineStarts = [0, ...Array.from(text.matchAll(/\n/g), ({ index }) => index + 1)];
  }

  read(): ClusterElement {
    const { parser, text } = this;
    parser.on('error', (error) => this.complaint(error.message.replace(/^[\d:]+ /, '')));
    parser.on('doctype', (doctype) => this.doctype(doctype));
    parser.on('opentagstart', (tag) => this.element(tag.name));
    parser.on('attribute', ({ name, value }) => this.attribute(name, value));
    parser.on('closetag', () => (this.closed = this.open.pop()));
    parser.write(text).close();
    return this.root!;
  }

  private originAt(offset: number): Origin {
    while (offset >= (this.lineStarts[this.line + 1] ?? Infinity)) this.line++;
    while (this.line > 0 && offset < this.lineStarts[this.line]!) this.line--;
    return { file: this.file, line: this.line + 1, column: offset - this.lineStarts[this.line]! + 1 };
  }

  private get here(): Origin {
    return this.originAt(Math.max(0, this.parser.position - 1));
  }

  private element(name: string): void {
    const start = this.text.lastIndexOf('<', this.parser.position - 1);
    const element: ClusterElement = { name, origin: this.originAt(start), attributes: new Map(), children: [] };
    if (this.open.length === MAX_DEPTH) {
      this.refuse(element.origin, `elements are nested more than ${MAX_DEPTH} deep; is this a cluster.conf?`);
    }
    this.open.at(-1)?.children.push(element);
    this.root ??= element;
    this.open.push(element);
    this.next = start + 1 + name.length;
  }

  private attribute(name: string, value: string): void {
    const origin = this.originAt(this.text.indexOf(name, this.next));
    this.open.at(-1)!.attributes.set(name, { value, origin });
    this.next = this.parser.position;
  }

  /** Entities are refused because they can expand to gigabytes or read other files. */
  private doctype(doctype: string): void {
    if (!doctype.includes('<!ENTITY')) return;
    this.refuse(this.here, 'the document type defines entities, which are not supported; replace them by their values');
  }

  private complaint(text: string): void {
    if (TOLERATED.test(text)) {
      if (text.includes('outside') && !this.warnedOfText) {
        this.warnedOfText = true;
        this.report.warn(
          { origin: this.here, key: '' },
          'text outside of <cluster> is ignored; write it as <!-- TEXT -->',
        );
      }
      return;
    }
    if (/^(?:unmatched closing tag|unexpected close tag)/.test(text)) this.wrongEnd();
    if (/^(?:unclosed tag|unexpected end)/.test(text)) this.endsEarly();
    const char = firstInvisible(this.text.charAt(this.parser.position - 1));
    if (char !== undefined)
      this.refuse(this.here, `here is an invisible character, ${char}; replace it by a plain space`);
    const [, advice] = ADVICE.find(([complaint]) => complaint.test(text)) ?? [];
    this.refuse(this.here, `invalid XML: ${text.replace(/\.$/, '')}${advice === undefined ? '' : `; ${advice}`}`);
  }

  private wrongEnd(): never {
    const start = this.text.lastIndexOf('</', this.parser.position - 1);
    const [, name] = /^<\/([^\s>]*)/.exec(this.text.slice(start, start + MAX_NAME))!;
    const origin = this.originAt(start);
    if (this.open.some((element) => element.name === name))
      this.neverClosed(this.closed!, `before line ${origin.line}`);
    this.refuse(origin, `</${name}> closes nothing; remove it`);
  }

  private endsEarly(): void {
    const comment = this.text.lastIndexOf('<!--');
    if (comment >= 0 && !this.text.includes('-->', comment)) {
      this.refuse(this.originAt(comment), 'this comment never ends; add "-->"');
    }
    // The parser reads an entity up to the next semicolon.
    const ampersand = this.text.slice(this.next).search(/&(?![#\w.:-]+;)/);
    if (ampersand >= 0) this.refuse(this.originAt(this.next + ampersand), 'write "&amp;" for a literal "&"');
    const innermost = this.open.at(-1);
    if (innermost === undefined) this.refuse(this.here, 'the file ends within a "<"; complete or remove it');
    this.neverClosed(innermost, 'at its end');
  }

  private neverClosed({ name, origin }: ClusterElement, where: string): never {
    this.refuse(origin, `<${name}> is never closed; add </${name}> ${where}`);
  }

  private refuse(origin: Origin, text: string): never {
    throw new ConfigError([{ origin, stage: 'parse', key: '', text }], this.report.firstWarnings);
  }
}
