import { parseClusterDocument, type ClusterElement } from '../../base/cluster-document.js';
import { CsError, CsErrorCode, attempt } from '../../base/errors.js';
import { MASK, isDocumentKey, maskedAttribute } from '../../base/passwords.js';
import { sameValue, stringValue, textOf, type CmapValue } from '../cmap/protocol.js';
import { decodedName, encodedName, numbered, segmentOf } from './protocol.js';
import { CONFIGURED_VALUE_LIMIT } from '../cmap/configuration.js';
import type { Icmap } from '../cmap/icmap.js';
import type { Tree, TreeObject } from './tree.js';

/** Attributes by the name of their element, which is a child of the root. */
export type LocalAttributes = Readonly<Record<string, ClusterElement[1]>>;

/** Keeps the subtree `NAME` equal to the JSON in the cmap key `NAME.document`, in both directions. */
export class Documents {
  /** The documents in cmap lack them, because those are the same on all nodes. */
  local: LocalAttributes = {};
  private isStoring = false;

  constructor(
    private readonly tree: Tree,
    private readonly map: Icmap,
  ) {}

  /** The cmap key has changed. */
  load(key: string): void {
    if (this.isStoring) return;
    const value = this.map.get(key);
    const written = value && attempt(() => parseClusterDocument(textOf(value)));
    this.show(key.slice(0, key.indexOf('.')), written && withLocal(written, this.local));
  }

  /** Changes only what differs, so that handles survive a reload, and trackers see the changes. */
  show(name: string, element: ClusterElement | undefined): void {
    const { tree } = this;
    const top = tree.documents.get(name);
    if (element !== undefined) this.update(top ?? tree.add(tree.root, name, 'document'), element);
    else if (top !== undefined) tree.remove(top);
  }

  /** A client has changed the object. If cmap cannot hold the result, this undoes the change and throws. */
  store({ document }: TreeObject): void {
    if (document === undefined || !isStored(document)) return;
    const [, attributes, children] = elementOf(document);
    const value = stringValue(JSON.stringify(['cluster', attributes, children]));
    this.isStoring = true;
    try {
      if (this.map.set(keyOf(document), value, CONFIGURED_VALUE_LIMIT) === CsErrorCode.OK) return;
    } finally {
      this.isStoring = false;
    }
    this.load(keyOf(document));
    throw new CsError('ERR_NO_SPACE', `the document would exceed ${CONFIGURED_VALUE_LIMIT} bytes`);
  }

  private update(object: TreeObject, [, attributes, elements]: ClusterElement): void {
    const { tree } = this;
    const keys = new Map(Object.entries(attributes).map(([key, text]) => [segmentOf(encodedName(key)), text]));
    for (const key of object.keys.keys()) if (!keys.has(key)) tree.deleteKey(object, key);
    for (const [key, text] of keys) {
      const [old, value] = [object.keys.get(key)?.(), stringValue(text)];
      if (old === undefined || !sameValue(old, value)) tree.setKey(object, key, () => value);
      moveToEnd(object.keys, key);
    }
    const children = bySegment(elements);
    for (const child of object.children.values()) if (!children.has(child.segment)) tree.remove(child);
    for (const [segment, element] of children) {
      this.update(object.children.get(segment) ?? tree.add(object, segment, 'explicit'), element);
      moveToEnd(object.children, segment);
    }
  }
}

const keyOf = (document: TreeObject): string => `${document.prefix}document`;

/** The only document that cmap does not have is the daemon's environment. */
export const isStored = (document: TreeObject): boolean => isDocumentKey(keyOf(document));

/** A key of a document, masked as cmap masks it. */
export function withoutPassword(object: TreeObject, key: string, value: CmapValue): CmapValue {
  if (!isStored(object.document!)) return key.endsWith('PWD') ? stringValue(MASK) : value;
  const isResource = /\.rm(\[\d+\])?\../.test(object.prefix);
  return stringValue(maskedAttribute(decodedName(object.segment), isResource, decodedName(key), textOf(value)));
}

function withLocal([name, attributes, children]: ClusterElement, local: LocalAttributes): ClusterElement {
  return [name, attributes, children.map(([child, own, inner]) => [child, { ...own, ...local[child] }, inner])];
}

function elementOf({ segment, keys, children }: TreeObject): ClusterElement {
  const attributes = Array.from(keys, ([key, read]) => [decodedName(key), textOf(read()!)] as const);
  return [decodedName(segment), Object.fromEntries(attributes), Array.from(children.values(), elementOf)];
}

function bySegment(elements: readonly ClusterElement[]): Map<string, ClusterElement> {
  const counts = new Map<string, number>();
  return new Map(
    elements.map((element) => {
      const [name] = element;
      counts.set(name, (counts.get(name) ?? 0) + 1);
      return [numbered(segmentOf(encodedName(name)), counts.get(name)!), element];
    }),
  );
}

function moveToEnd<T>(map: Map<string, T>, key: string): void {
  const value = map.get(key)!;
  map.delete(key);
  map.set(key, value);
}
