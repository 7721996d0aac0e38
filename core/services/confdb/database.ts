import { isCmapKey } from '../../base/cmap-key.js';
import { CsError, CsErrorCode } from '../../base/errors.js';
import type { Turns } from '../../base/turns.js';
import type { Client } from '../../host/contract/client-handling.js';
import { ValueType, adjustedValue, checkValue, sameValue, type CmapValue } from '../cmap/protocol.js';
import { MAX_PATH_LENGTH } from './protocol.js';
import type { ClientWrites } from '../cmap/client-writes.js';
import type { Icmap } from '../cmap/icmap.js';
import { mayRead, shownValue } from '../cmap/rights.js';
import type { ChangeDone } from '../cmap/shared-keys.js';
import { Documents, isStored, withoutPassword } from './documents.js';
import { Tree, type TreeObject } from './tree.js';

const { OK, ERR_NOT_EXIST, ERR_INVALID_PARAM } = CsErrorCode;

/**
 * The reads and writes of clients, with cmap's rights. A key whose path is valid in cmap is changed there, and reaches the tree like
 * any other change of cmap. The tree itself holds the other keys. A method may throw a CsError instead of calling `done`.
 */
export class Database {
  readonly tree = new Tree();
  readonly documents: Documents;

  constructor(
    readonly map: Icmap,
    readonly writes: ClientWrites,
    private readonly turns: Pick<Turns, 'task'>,
  ) {
    this.documents = new Documents(this.tree, map);
  }

  /** Undefined if the key is missing, or hidden from this client. */
  get(client: Client, object: TreeObject, key: string): CmapValue | undefined {
    const path = object.prefix + key;
    const value = mayRead(client, path) ? object.keys.get(key)?.() : undefined;
    if (value === undefined || object.document === undefined) return shownValue(path, value);
    // fenced passes these passwords to its agents, and confdb2ldif copies them into a directory.
    return this.writes.isOwner(client) ? value : withoutPassword(object, key, value);
  }

  set(client: Client, object: TreeObject, key: string, value: CmapValue, limit: number, done: ChangeDone): void {
    const path = object.prefix + key;
    if (object.document === undefined && isCmapKey(path))
      return this.writes.change(client, { kind: 'set', key: path, ...value }, done, this.map, limit);
    this.checkWrite(client, object, key);
    const stored = checkValue(value, limit);
    if (stored === undefined || (object.document && stored.type !== ValueType.STRING)) return done(ERR_INVALID_PARAM);
    const old = object.keys.get(key)?.();
    if (old === undefined || !sameValue(old, stored)) this.tree.setKey(object, key, () => stored);
    this.changed(client, object, `set ${path}`);
    done(OK);
  }

  delete(client: Client, object: TreeObject, key: string, done: ChangeDone): void {
    const path = object.prefix + key;
    if (this.isInCmap(object, key)) return this.writes.change(client, { kind: 'delete', key: path }, done);
    this.checkWrite(client, object, key);
    if (!object.keys.has(key)) return done(ERR_NOT_EXIST);
    this.tree.deleteKey(object, key);
    this.changed(client, object, `delete ${path}`);
    done(OK);
  }

  /** Adds to an integer atomically. As in Corosync 1, four untyped bytes count as one, but the cluster map cannot add to those. */
  adjust(client: Client, object: TreeObject, key: string, step: number, done: ChangeDone): void {
    this.checkWrite(client, object, key);
    const path = object.prefix + key;
    const old = object.keys.get(key)?.();
    if (old === undefined) return done(ERR_NOT_EXIST);
    const isUntyped = old.type === ValueType.BINARY && old.bytes.length === 4 && !this.writes.shared?.owns(path);
    if (!isUntyped && this.isInCmap(object, key))
      return this.writes.change(client, { kind: 'adjust', key: path, step }, done);
    const sum = adjustedValue(isUntyped ? { ...old, type: ValueType.I32 } : old, step);
    if (sum === undefined) return done(ERR_INVALID_PARAM);
    this.set(client, object, key, { ...sum, type: old.type }, sum.bytes.length, (error) => done(error, sum));
  }

  create(client: Client, parent: TreeObject, segment: string): TreeObject {
    // The program that starts the daemon creates the object with the environment, and later reads the first one of that name.
    const document = parent === this.tree.root ? this.tree.documents.get(segment) : undefined;
    if (document !== undefined && !isStored(document)) return document;
    this.checkWrite(client, parent, `${segment}.`);
    if (parent.prefix.length + segment.length > MAX_PATH_LENGTH)
      throw new CsError('ERR_NAME_TOO_LONG', `a path has at most ${MAX_PATH_LENGTH} characters`);
    const object = this.tree.add(parent, segment, 'explicit');
    this.changed(client, object, `create ${object.prefix}`);
    return object;
  }

  /** Deletes nothing unless the client may delete everything. */
  destroy(client: Client, top: TreeObject, done: ChangeDone): void {
    if (top.parent === undefined || top.document === top) return done(CsErrorCode.ERR_ACCESS);
    this.checkWrite(client, top, '');
    if (top.document !== undefined) {
      this.tree.remove(top);
      this.changed(client, top, `destroy ${top.prefix}`);
      return done(OK);
    }
    const objects = [...top.subtree()];
    const keys = objects.flatMap((object) =>
      Array.from(object.keys.keys(), (key) => ({ object, key, path: object.prefix + key })),
    );
    for (const { object, key } of keys) this.checkWrite(client, object, key);
    keys.sort((a, b) => (a.path < b.path ? 1 : -1));
    for (const object of objects) object.isBeingDestroyed = true;
    this.deleteEach(client, keys, (error) => {
      for (const object of objects) {
        if (error === OK) this.tree.release(object);
        object.isBeingDestroyed = false;
      }
      done(error);
    });
  }

  /** Begins with the last key. A key of the cluster map is answered later, and many local keys take several turns. */
  private deleteEach(client: Client, keys: { object: TreeObject; key: string }[], done: ChangeDone): void {
    const task = this.turns.task(() => {
      const next = keys.pop();
      let state = 'running' as 'running' | 'deleted' | 'waiting';
      const deleted: ChangeDone = (error) => {
        if (error !== OK && error !== ERR_NOT_EXIST) done(error);
        else if (state === 'waiting') task.schedule();
        else state = 'deleted';
      };
      if (next === undefined) done(OK);
      else this.delete(client, next.object, next.key, deleted);
      if (state === 'running') state = 'waiting';
      return state === 'deleted';
    });
    task.run();
  }

  private isInCmap(object: TreeObject, key: string): boolean {
    return object.document === undefined && this.map.get(object.prefix + key) !== undefined;
  }

  private checkWrite(client: Client, { document, prefix }: TreeObject, key: string): void {
    // Corosync 1's programs take a second `totem` for the first, so it needs the same right.
    const path = prefix.replace(/\[\d+\]/g, '') + key;
    if (document ? this.writes.isOwner(client) : this.writes.permits(client, path)) return;
    throw new CsError('ERR_ACCESS', `this client may not change ${path}`);
  }

  private changed(client: Client, object: TreeObject, call: string): void {
    if (object.document === undefined || !isStored(object.document)) return;
    this.writes.logCall(client, call);
    this.documents.store(object);
  }
}
