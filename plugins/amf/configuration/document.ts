import { maskedValue } from 'chorale/sdk/engine';
import type { Node } from 'jsonc-parser';
import { isSameJson } from '../reconfiguration.js';
import { readAmfConf } from './amf-conf.js';
import { CLUSTER, type EntityClass } from './directives.js';
import { readConfiguration } from './index.js';
import { applyEdits, findNodeAtLocation, getNodePath, getNodeValue, modify, parseTree } from './jsonc.js';
import { isMasked } from './masks.js';
import { readSections } from './sections.js';
import { formatOf } from './text.js';
import { AmfConfigurationError, wordsOf, type Entry, type Value } from './tree.js';

type Path = readonly (string | number)[];

const INDENT = '  ';
const classesOf = (of: EntityClass): EntityClass[] => [of, ...of.children.flatMap(classesOf)];
const CLASSES = new Map(classesOf(CLUSTER).map((of) => [of.name, of]));

/** A configuration in JSON, which is edited in place so that its comments stay. */
export class Document {
  private constructor(readonly text: string) {}

  /** Converts the other formats. Throws an AmfConfigurationError if that would change the meaning. */
  static of(whole: string, file: string): Document {
    const text = whole.replace(/^\uFEFF/, '');
    if (text === '') return new Document('{}\n');
    const format = formatOf(text);
    if (format === 'json') return new Document(text);
    const [cluster] = format === 'amf.conf' ? readAmfConf(text, file) : [];
    const entries = cluster
      ? [{ key: 'name', line: 1, value: cluster.name! }, ...plainEntries(CLUSTER, cluster.entries!)]
      : readSections(text, file)!;
    const json = `${objectOf(entries, '')}\n`;
    if (isSameJson(readConfiguration(json, file), readConfiguration(text, file))) return new Document(json);
    throw new AmfConfigurationError(file, 1, 'it has no exact equivalent in JSON: edit that file, and load it');
  }

  /** On one line, without comments. */
  get compact(): string {
    const textOf = (node: Node): string => {
      const inner = (node.children ?? []).map(textOf);
      if (node.type === 'property') return inner.join(':');
      if (node.type === 'object') return `{${inner.join()}}`;
      return node.type === 'array' ? `[${inner.join()}]` : JSON.stringify(node.value);
    };
    return textOf(this.root);
  }

  has(path: Path): boolean {
    return findNodeAtLocation(this.root, [...path]) !== undefined;
  }

  /** Sets a value, or deletes it if it is undefined. */
  with(path: Path, value: unknown): Document {
    const formattingOptions = { insertSpaces: true, tabSize: INDENT.length, eol: '\n' };
    return new Document(applyEdits(this.text, modify(this.text, [...path], value, { formattingOptions })));
  }

  /** Undefined if there is none. */
  valueAt(path: Path): unknown {
    const node = findNodeAtLocation(this.root, [...path]);
    return node && getNodeValue(node);
  }

  /** The JSON of a value as it is written, with its comments. */
  textAt(path: Path): string {
    const { offset, length } = this.nodeAt(path);
    return this.text.slice(offset, offset + length);
  }

  /** Replaces a value with the result of a `textAt`. */
  withText(path: Path, text: string): Document {
    const { offset, length } = this.nodeAt(path);
    return new Document(this.text.slice(0, offset) + text + this.text.slice(offset + length));
  }

  /** Also deletes it from each `apartFrom`. */
  withoutApplication(name: string): Document {
    const valuesOf = (node?: Node): Node[] =>
      node?.type === 'object' ? node.children!.map((one) => one.children![1]!) : [];
    let document = this.with(['applications', name], undefined);
    const applications = valuesOf(findNodeAtLocation(document.root, ['applications']));
    const groups = applications.flatMap((one) => [one, ...valuesOf(findNodeAtLocation(one, ['groups']))]);
    for (const list of groups.flatMap((one) => findNodeAtLocation(one, ['apartFrom']) ?? [])) {
      const names = (list.children ?? [list]).flatMap(({ value }) => wordsOf(String(value).replaceAll(',', ' ')));
      const others = names.filter((one) => one !== name);
      if (names.includes(name)) document = document.with(getNodePath(list), others.length > 0 ? others : undefined);
    }
    return document;
  }

  withoutPasswords(): Document {
    return this.replaced((name, value) => maskedValue(name, value));
  }

  /** Takes the passwords that are masked here from the same places of another document. Throws if one is not there. */
  withPasswordsOf(other: Document, file: string): Document {
    const { root } = other;
    return this.replaced((name, value, node) => {
      if (!isMasked(name, value)) return value;
      const path = getNodePath(node);
      const known = String(findNodeAtLocation(root, path)?.value);
      if (maskedValue(name, known) === value) return known;
      const line = this.text.slice(0, node.offset).split('\n').length;
      const remedy = 'write it here, or export the file with --passwords';
      throw new AmfConfigurationError(
        file,
        line,
        `the cluster does not have the password in ${path.join('/')}: ${remedy}`,
      );
    });
  }

  private nodeAt(path: Path): Node {
    const node = findNodeAtLocation(this.root, [...path]);
    if (node === undefined) throw new Error(`the configuration has no ${path.join('/')}`);
    return node;
  }

  private get root(): Node {
    return parseTree(this.text, [], { allowTrailingComma: true })!;
  }

  private replaced(replace: (name: string, value: string, node: Node) => string): Document {
    const parts: string[] = [];
    let end = 0;
    const visit = (node: Node, name: string): void => {
      if (node.type === 'property') return visit(node.children![1]!, String(node.children![0]!.value));
      for (const child of node.children ?? []) visit(child, '');
      if (node.type !== 'string' && node.type !== 'number') return;
      const value = replace(name, String(node.value), node);
      if (value === String(node.value)) return;
      parts.push(this.text.slice(end, node.offset), JSON.stringify(value));
      end = node.offset + node.length;
    };
    visit(this.root, '');
    return new Document(parts.join('') + this.text.slice(end));
  }
}

/** amf.conf has no quoting and no lists in one line, and counts the components under the name of their list. */
function plainEntries(of: EntityClass, entries: readonly Entry[]): Entry[] {
  return entries.flatMap((entry): Entry | [] => {
    const { key, name, value } = entry;
    if (name !== undefined)
      return entry.entries ? { ...entry, entries: plainEntries(CLASSES.get(key)!, entry.entries) } : entry;
    if (of.children.some(({ plural }) => plural === key)) return [];
    const kind = of.directives.find((one) => one.key === key)?.kind;
    if (typeof value !== 'string') return entry;
    return {
      ...entry,
      value: kind === 'list' ? [value] : kind === 'words' || kind === 'pairs' ? wordsOf(value) : value,
    };
  });
}

/** It is written as text, because an object would sort the names that are numbers. */
function objectOf(entries: readonly Entry[], indent: string): string {
  const members: { key: string; value?: Value | undefined; entries?: Entry[] | undefined }[] = [];
  for (const entry of entries) {
    const { key, name, value, line } = entry;
    const plural = name === undefined ? undefined : CLASSES.get(key)?.plural;
    if (plural === undefined) {
      const own = name === undefined ? [] : [{ key: 'name', line, value: name }];
      members.push({ key, value, entries: entry.entries && [...own, ...entry.entries] });
      continue;
    }
    if (!members.some((one) => one.key === plural)) members.push({ key: plural, entries: [] });
    const entity = { key: name!, line, ...(value === undefined ? { entries: entry.entries ?? [] } : { value }) };
    members.find((one) => one.key === plural)!.entries?.push(entity);
  }
  const inner = indent + INDENT;
  const lines = members.map(
    ({ key, value, entries: own }) =>
      `${inner}${JSON.stringify(key)}: ${own ? objectOf(own, inner) : JSON.stringify(value)}`,
  );
  return lines.length === 0 ? '{}' : `{\n${lines.join(',\n')}\n${indent}}`;
}
