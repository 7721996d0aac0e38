import type { Node, ParseError } from 'jsonc-parser';
import { parseTree, printParseErrorCode } from './jsonc.js';
import { AmfConfigurationError, type Entry, type Value } from './tree.js';

/** Reads the plain format: JSON with comments. */
export function readJson(text: string, file: string): Entry[] {
  const lineAt = lineCounter(text);
  const errors: ParseError[] = [];
  const root = parseTree(text, errors, { allowTrailingComma: true });
  const [error] = errors;
  if (error !== undefined) {
    const what = printParseErrorCode(error.error)
      .replace(/([A-Z])/g, ' $1')
      .toLowerCase()
      .trim();
    throw new AmfConfigurationError(file, lineAt(error.offset), `invalid JSON: ${what}`);
  }
  const entriesOf = (object: Node): Entry[] =>
    (object.children ?? []).map((property) => {
      const [key, value] = property.children as [Node, Node];
      const entry = { key: String(key.value), line: lineAt(key.offset) };
      if (entry.key === '$schema') return { ...entry, value: '' };
      if (value.type === 'object') return { ...entry, entries: entriesOf(value) };
      return { ...entry, isJson: true, value: valueOf(value, entry.key, entry.line) };
    });
  const valueOf = (node: Node, key: string, line: number): Value => {
    if (node.type === 'array') {
      return (node.children ?? []).map((item) => {
        if (item.type === 'string' || item.type === 'number') return String(item.value);
        throw new AmfConfigurationError(file, line, `${key} must be a list of strings`);
      });
    }
    if (node.type === 'null')
      throw new AmfConfigurationError(file, line, `${key} is null: give a value, or leave it out`);
    return node.value as string | number | boolean;
  };
  if (root?.type !== 'object') throw new AmfConfigurationError(file, 1, 'give an object: { "applications": { ... } }');
  return entriesOf(root).filter(({ key }) => key !== '$schema');
}

/** Gives the line of an offset. Offsets must not decrease, so that the text is read once. */
function lineCounter(text: string): (offset: number) => number {
  let at = 0;
  let line = 1;
  return (offset) => {
    for (; at < offset; at++) if (text[at] === '\n') line++;
    return line;
  };
}
