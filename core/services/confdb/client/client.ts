import { CsError } from '../../../base/errors.js';
import { decodedName } from '../protocol.js';
import type { CmapClient, CmapEntry, CmapInput, CmapTypeName, CmapTypes } from '../../cmap/client/client.js';
import { EventStream } from '../../../client/event-stream.js';
import type { CallOptions } from '../../../client/service-client.js';
import { CmapStore } from './cmap-store.js';
import type { ObjectStore, StoreEvent } from './store.js';

/** The depth to which changes below an object are reported (confdb_track_depth_t). */
export type ConfdbDepth = 'one' | 'recursive';

/** A key of an object was created, replaced or deleted. */
export interface ConfdbKeyChange {
  readonly kind: 'key created' | 'key replaced' | 'key deleted';
  readonly object: ConfdbObject;
  readonly key: string;
  /** Undefined after a deletion. */
  readonly value: CmapEntry | undefined;
}

/** An object was created or destroyed. */
export interface ConfdbObjectChange {
  readonly kind: 'object created' | 'object destroyed';
  readonly object: ConfdbObject;
}

/** A phase of a configuration reload. */
export interface ConfdbReload {
  readonly kind: 'reload started' | 'reload ended' | 'reload failed';
}

export type ConfdbEvent = ConfdbKeyChange | ConfdbObjectChange | ConfdbReload;

export interface ConfdbDependencies {
  readonly cmap: CmapClient;
  /** @internal The confdb service. With it, `cmap` is not used. */
  readonly store?: ObjectStore | undefined;
  /** Makes every node reload its configuration file. */
  reload(options?: CallOptions): Promise<void>;
  /** Closes the underlying connections. */
  close(): void;
}

/**
 * Corosync 1's object database: a tree of objects with typed keys, which has the configuration and all of cmap. The key
 * `bindnetaddr` of the object `totem.interface.0` is the cmap key `totem.interface.0.bindnetaddr`.
 */
export class ConfdbClient implements Disposable, AsyncDisposable {
  /** The root object (OBJECT_PARENT_HANDLE). */
  readonly root: ConfdbObject;
  private readonly store: ObjectStore;

  /** A client with only the keys of cmap. `openConfdb` gives the whole tree. */
  constructor(private readonly dependencies: ConfdbDependencies) {
    this.store = dependencies.store ?? new CmapStore(dependencies.cmap);
    this.root = this.object('');
  }

  /** Resolves when the connection has ended: to the reason, or to undefined if `close` ended it. */
  get ended(): Promise<Error | undefined> {
    return this.store.ended;
  }

  /** The object at a path such as `totem.interface.0` or `cluster.clusternodes.clusternode[2]`, whether it exists or not. */
  object(path: string): ConfdbObject {
    return new ConfdbObject(this.store, path);
  }

  /** Makes every node reload its configuration file (confdb_reload). Rejects with ERR_INVALID_PARAM if the file has errors. */
  reload(options?: CallOptions): Promise<void> {
    return this.dependencies.reload(options);
  }

  /**
   * confdb_write. Always rejects with ERR_NOT_SUPPORTED, because the daemon never writes its configuration file. Edit the file and
   * call `reload` instead.
   */
  write(): Promise<never> {
    const advice = 'the daemon does not write its configuration file: change the file on every node, then reload.';
    return Promise.reject(new CsError('ERR_NOT_SUPPORTED', advice));
  }

  /**
   * Streams the future changes of an object (confdb_track_changes). Depth `one` covers its keys and children, `recursive` all
   * descendants. Reloads are reported too. Leaving the loop stops tracking.
   */
  async track(
    object: ConfdbObject = this.root,
    { depth = 'recursive', signal }: { readonly depth?: ConfdbDepth } & CallOptions = {},
  ): Promise<EventStream<ConfdbEvent>> {
    const { store } = this;
    let stop = (): Promise<void> => Promise.resolve();
    const stream = new EventStream<ConfdbEvent>(
      store.streamOwner(() => stop()),
      signal,
    );
    void store.ended.then((reason) => stream.end(reason));
    stop = await store.track(object.prefix, depth === 'recursive', (event) => stream.push(this.eventOf(event)));
    if (signal?.aborted) await stop();
    return stream;
  }

  /** Closes the connections. Idempotent. */
  close(): void {
    this.dependencies.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  private eventOf({ kind, prefix = '', key = '', value }: StoreEvent): ConfdbEvent {
    if (kind === 'reload started' || kind === 'reload ended' || kind === 'reload failed') return { kind };
    const object = this.object(prefix.slice(0, -1));
    return kind === 'object created' || kind === 'object destroyed' ? { kind, object } : { kind, object, key, value };
  }
}

/** An object of the tree, identified by its path. It holds no resources, and stays valid if the object is destroyed and recreated. */
export class ConfdbObject {
  /** @internal */
  constructor(
    private readonly store: ObjectStore,
    /** The dotted path from the root; empty for the root. Later siblings of one name are numbered, as in `clusternode[2]`. */
    readonly path: string,
  ) {}

  /** @internal The prefix of this object's cmap keys. */
  get prefix(): string {
    return this.path === '' ? '' : `${this.path}.`;
  }

  /** The last component of the path, without its number (confdb_object_name_get). */
  get name(): string {
    return decodedName(this.path.slice(this.path.lastIndexOf('.') + 1));
  }

  /** Undefined for the root (confdb_object_parent_get). */
  get parent(): ConfdbObject | undefined {
    if (this.path === '') return undefined;
    return new ConfdbObject(this.store, this.path.slice(0, Math.max(0, this.path.lastIndexOf('.'))));
  }

  /** Whether the object exists. One from `create` does while it or a descendant has a key. The root always exists. */
  async exists(): Promise<boolean> {
    return this.path === '' || this.store.exists(this.prefix);
  }

  /**
   * Creates a child object (confdb_object_create), which becomes visible to others once it has a key. Throws ERR_INVALID_PARAM for a
   * name with a dot or with characters that are invalid in keys.
   */
  create(name: string): ConfdbObject {
    checkName(name);
    return new ConfdbObject(this.store, `${this.prefix}${name}`);
  }

  /** Deletes the object with its keys and descendants. Rejects with ERR_NOT_EXIST if it does not exist, ERR_ACCESS for read-only keys. */
  async destroy(): Promise<void> {
    await this.store.destroy(this.prefix);
  }

  /** The direct children (confdb_object_iter), or only those with this name (confdb_object_find). */
  async *children(name?: string): AsyncGenerator<ConfdbObject, void, undefined> {
    if (name !== undefined) checkName(name);
    const { prefix } = this;
    for await (const segment of this.store.children(prefix, name)) yield new ConfdbObject(this.store, prefix + segment);
  }

  /** The first direct child with this name, or undefined (confdb_object_find). */
  async find(name: string): Promise<ConfdbObject | undefined> {
    for await (const child of this.children(name)) return child;
    return undefined;
  }

  /** The keys of this object with their values (confdb_key_iter). */
  async *keys(): AsyncGenerator<readonly [key: string, entry: CmapEntry], void, undefined> {
    yield* this.store.entries(this.prefix);
  }

  /** A key's value with its type (confdb_key_get_typed); undefined if there is none. */
  keyGet(key: string): Promise<CmapEntry | undefined>;
  /** A key's value if it has this type. Rejects with ERR_INVALID_PARAM for another. */
  keyGet<T extends CmapTypeName>(key: string, type: T): Promise<CmapTypes[T] | undefined>;
  keyGet(key: string, type?: CmapTypeName): Promise<CmapEntry | CmapEntry['value'] | undefined> {
    return this.store.get(this.prefix, checkName(key)).then((entry) => {
      if (type === undefined || entry === undefined) return entry;
      if (entry.type === type) return entry.value;
      throw new CsError('ERR_INVALID_PARAM', `the key ${this.prefix}${key} is of type ${entry.type}, not ${type}.`);
    });
  }

  /** Creates a key (confdb_key_create_typed). Rejects with ERR_EXIST if it already exists. */
  async keyCreate<T extends CmapTypeName>(key: string, type: T, value: CmapInput[T]): Promise<void> {
    await this.store.create(this.prefix, checkName(key), type, value);
  }

  /** Replaces a key's value, keeping its type (confdb_key_replace). Rejects with ERR_NOT_EXIST if there is no such key. */
  async keyReplace(key: string, value: CmapInput[CmapTypeName]): Promise<void> {
    const entry = await this.keyGet(key);
    if (!entry) throw new CsError('ERR_NOT_EXIST', `there is no key ${this.prefix}${key}: create it.`);
    await this.store.replace(this.prefix, key, entry.type, value as never);
  }

  /**
   * Adds one and returns the new value, atomically (confdb_key_increment). With Corosync 3, the value
   * is read separately, and may include concurrent changes.
   */
  async keyIncrement(key: string): Promise<number | bigint> {
    return this.store.adjust(this.prefix, checkName(key), 1);
  }

  /** Subtracts one; see `keyIncrement`. */
  async keyDecrement(key: string): Promise<number | bigint> {
    return this.store.adjust(this.prefix, checkName(key), -1);
  }

  /** Deletes a key (confdb_key_delete). Rejects with ERR_NOT_EXIST if there is none. */
  async keyDelete(key: string): Promise<void> {
    await this.store.delete(this.prefix, checkName(key));
  }
}

const NAME = /^[a-zA-Z0-9_\-/:]+$/;

function checkName(name: string): string {
  if (NAME.test(name)) return name;
  throw new CsError(
    'ERR_INVALID_PARAM',
    `"${name}" is not a valid object or key name: use a-z A-Z 0-9 _ - / : and no dot.`,
  );
}
