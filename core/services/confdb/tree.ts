import type { CmapValue } from '../cmap/protocol.js';
import { ROOT_HANDLE, numbered, type EventKind } from './protocol.js';

/** Reads a key's current value. Most values stay in cmap, so that the two cannot disagree. */
export type ReadValue = () => CmapValue | undefined;

/** Keys and children are listed by their segments, in the order of their creation. */
export class TreeObject {
  readonly keys = new Map<string, ReadValue>();
  readonly children = new Map<string, TreeObject>();
  /** Its path and a dot; empty for the root. */
  readonly prefix: string;
  /** The top object of the document that it belongs to, if any. */
  readonly document: TreeObject | undefined;
  /** It exists even when it is empty. Otherwise it is only a prefix of keys, and goes with the last one. */
  isExplicit = false;
  isBeingDestroyed = false;

  constructor(
    readonly handle: bigint,
    readonly segment: string,
    readonly parent: TreeObject | undefined,
    isDocument = false,
  ) {
    this.prefix = parent === undefined ? '' : `${parent.prefix}${segment}.`;
    this.document = isDocument ? this : parent?.document;
  }

  /** The object and its descendants, children first. */
  *subtree(): Generator<TreeObject> {
    for (const child of this.children.values()) yield* child.subtree();
    yield this;
  }

  isWithin(other: TreeObject): boolean {
    return this === other || this.parent?.isWithin(other) === true;
  }
}

export type TreeListener = (kind: EventKind, object: TreeObject, key?: string) => void;

/**
 * The objects of confdb. Documents such as cluster.conf name programs that root runs, and other users can write cmap keys with the
 * same paths. So a document is a subtree of its own, beside any child of the root with its name.
 */
export class Tree {
  readonly root = new TreeObject(ROOT_HANDLE, '', undefined);
  readonly documents = new Map<string, TreeObject>();
  listener: TreeListener = () => undefined;
  private readonly byHandle = new Map([[ROOT_HANDLE, this.root]]);
  private lastHandle = 0n;
  /** The paths of `beginCreation` that have had no event yet. */
  private readonly creations = new Set<string>();

  object(handle: bigint): TreeObject | undefined {
    return this.byHandle.get(handle);
  }

  /** The object with this prefix outside the documents. */
  at(prefix: string): TreeObject | undefined {
    return descend(this.root, segmentsOf(prefix));
  }

  elementAt(prefix: string): TreeObject | undefined {
    const [first = '', ...rest] = segmentsOf(prefix);
    return descend(this.documents.get(first), rest);
  }

  /** Like `at`, but creates the missing objects. */
  ensure(prefix: string): TreeObject {
    return segmentsOf(prefix).reduce(
      (parent, segment) => parent.children.get(segment) ?? this.add(parent, segment, 'prefix'),
      this.root,
    );
  }

  /** Adds an object, even beside others of its name. */
  add(parent: TreeObject, segment: string, kind: 'prefix' | 'explicit' | 'document'): TreeObject {
    const siblings = kind === 'document' ? this.documents : parent.children;
    let position = 1;
    while (siblings.has(numbered(segment, position))) position++;
    const object = new TreeObject(++this.lastHandle, numbered(segment, position), parent, kind === 'document');
    object.isExplicit = kind !== 'prefix';
    siblings.set(object.segment, object);
    this.byHandle.set(object.handle, object);
    this.listener('object created', object);
    return object;
  }

  /**
   * Corosync 1 reports each creation of a key, even if the key exists with that value. Call the result after the write, with whether
   * it has succeeded.
   */
  beginCreation(object: TreeObject, key: string): (hasSucceeded: boolean) => void {
    this.creations.add(object.prefix + key);
    return (hasSucceeded) => {
      if (this.creations.delete(object.prefix + key) && hasSucceeded) this.listener('key created', object, key);
    };
  }

  setKey(object: TreeObject, key: string, read: ReadValue): void {
    const kind = this.creations.delete(object.prefix + key) || !object.keys.has(key) ? 'key created' : 'key replaced';
    object.keys.set(key, read);
    this.listener(kind, object, key);
  }

  deleteKey(object: TreeObject, key: string): void {
    if (!object.keys.delete(key)) return;
    this.listener('key deleted', object, key);
    this.prune(object);
  }

  /** Removes a subtree that has no keys in cmap. */
  remove(top: TreeObject): void {
    for (const object of top.subtree()) {
      object.isBeingDestroyed = true;
      for (const key of object.keys.keys()) this.deleteKey(object, key);
      this.release(object);
    }
  }

  /** Removes the object as soon as it is empty. */
  release(object: TreeObject): void {
    object.isExplicit = false;
    this.prune(object);
  }

  private prune(object: TreeObject): void {
    const { parent, isExplicit, keys, children, handle } = object;
    if (parent === undefined || isExplicit || keys.size + children.size > 0 || !this.byHandle.delete(handle)) return;
    (object.document === object ? this.documents : parent.children).delete(object.segment);
    this.listener('object destroyed', object);
    this.prune(parent);
  }
}

const segmentsOf = (prefix: string): string[] => prefix.split('.').slice(0, -1);

function descend(top: TreeObject | undefined, segments: readonly string[]): TreeObject | undefined {
  return segments.reduce((object, segment) => object?.children.get(segment), top);
}

export function splitPath(path: string): [prefix: string, key: string] {
  const at = path.lastIndexOf('.') + 1;
  return [path.slice(0, at), path.slice(at)];
}
