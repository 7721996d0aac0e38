import { CsError, CsErrorCode } from '../../base/errors.js';
import type {
  CmapChange,
  CmapClient,
  CmapEntry,
  CmapInput,
  CmapTracker,
  CmapTypeName,
  CmapTypes,
} from '../cmap/client.js';
import { EventStream } from '../event-stream.js';
import type { CallOptions } from '../service-client.js';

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

/** An object and its descendants gained their first key or lost their last. */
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
  /** Makes every node reload its configuration file. */
  reload(options?: CallOptions): Promise<void>;
  /** Closes the underlying connections. */
  close(): void;
}

/** This key is 1 during a reload, whether it succeeds or not. */
const RELOADING = 'config.totemconfig_reload_in_progress';
const RELOAD_STATUS = 'config.reload_status';

/**
 * Corosync 1.x's object database on top of cmap: a tree of objects with typed keys. The key `bindnetaddr` of the object
 * `totem.interface.0` is the cmap key `totem.interface.0.bindnetaddr`, so both APIs see the same data. The README of this folder has
 * the mapping.
 */
export class ConfdbClient implements Disposable, AsyncDisposable {
  /** The root object (OBJECT_PARENT_HANDLE). */
  readonly root: ConfdbObject;

  constructor(private readonly dependencies: ConfdbDependencies) {
    this.root = new ConfdbObject(dependencies.cmap, '');
  }

  /** Resolves when the connection has ended: to the reason, or to undefined if `close` ended it. */
  get ended(): Promise<Error | undefined> {
    return this.dependencies.cmap.ended;
  }

  /** The object at a path such as `totem.interface.0`, whether it exists or not. */
  object(path: string): ConfdbObject {
    return new ConfdbObject(this.dependencies.cmap, path);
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
    const { cmap } = this.dependencies;
    const trackers: CmapTracker[] = [];
    const stream: EventStream<ConfdbEvent> = new EventStream(
      cmap.streamOwner(async () => void (await Promise.all(trackers.map((tracker) => tracker.stop())))),
      signal,
    );
    void cmap.ended.then((reason) => stream.end(reason));
    const tree = new KnownObjects();
    const changed = (change: CmapChange): void => {
      for (const event of this.eventsOf(change, tree)) {
        if (depth === 'recursive' || isAtDepthOne(event, object)) stream.push(event);
      }
    };
    // Changes are buffered until the initial read of the tree is complete.
    let early: CmapChange[] | undefined = [];
    const tracker = await cmap.onChange(object.prefix, (change) => (early ? early.push(change) : changed(change)), {
      prefix: true,
    });
    trackers.push(tracker);
    for await (const { key } of cmap.keys(object.prefix)) tree.add(key);
    const waited = early;
    early = undefined;
    waited.forEach(changed);
    const reloading = ({ newValue }: CmapChange): void => {
      if (newValue?.value === 1) stream.push({ kind: 'reload started' });
      else void this.reloadOutcome().then((event) => stream.push(event));
    };
    trackers.push(await cmap.onChange(RELOADING, reloading, { changes: ['add', 'modify'] }));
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

  private async reloadOutcome(): Promise<ConfdbReload> {
    const status = await this.dependencies.cmap.get(RELOAD_STATUS).catch(() => undefined);
    const failed = status !== undefined && status.value !== CsErrorCode.OK;
    return { kind: failed ? 'reload failed' : 'reload ended' };
  }

  /** The events for one key change, including the objects that it creates or destroys. */
  private *eventsOf({ kind, key, newValue }: CmapChange, tree: KnownObjects): Generator<ConfdbEvent> {
    const at = (path: string): ConfdbObject => this.object(path);
    const object = at(objectsOf(key).at(-1) ?? '');
    if (kind !== 'delete') for (const path of tree.add(key)) yield { kind: 'object created', object: at(path) };
    const what = ({ add: 'key created', modify: 'key replaced', delete: 'key deleted' } as const)[kind];
    yield { kind: what, object, key: key.slice(object.prefix.length), value: newValue };
    if (kind === 'delete') for (const path of tree.remove(key)) yield { kind: 'object destroyed', object: at(path) };
  }
}

/** Tracks which objects exist by counting their keys. */
class KnownObjects {
  private readonly keys = new Set<string>();
  private readonly counts = new Map<string, number>();

  /** Returns the objects that the key creates, outermost first. */
  add(key: string): string[] {
    if (this.keys.has(key)) return [];
    this.keys.add(key);
    return objectsOf(key).filter((path) => this.count(path, 1) === 1);
  }

  /** Returns the objects that the removal destroys, innermost first. */
  remove(key: string): string[] {
    if (!this.keys.delete(key)) return [];
    return objectsOf(key)
      .filter((path) => this.count(path, -1) === 0)
      .reverse();
  }

  private count(path: string, step: number): number {
    const count = (this.counts.get(path) ?? 0) + step;
    this.counts.set(path, count);
    return count;
  }
}

/** An object of the tree, identified by its path. It holds no resources, and stays valid if the object is destroyed and recreated. */
export class ConfdbObject {
  /** @internal */
  constructor(
    private readonly cmap: CmapClient,
    /** The dotted path from the root; empty for the root. */
    readonly path: string,
  ) {}

  /** @internal The prefix of this object's cmap keys. */
  get prefix(): string {
    return this.path === '' ? '' : `${this.path}.`;
  }

  /** The last component of the path (confdb_object_name_get). */
  get name(): string {
    return this.path.slice(this.path.lastIndexOf('.') + 1);
  }

  /** Undefined for the root (confdb_object_parent_get). */
  get parent(): ConfdbObject | undefined {
    if (this.path === '') return undefined;
    return new ConfdbObject(this.cmap, this.path.slice(0, Math.max(0, this.path.lastIndexOf('.'))));
  }

  /** Whether this object or a descendant has a key. The root always exists. */
  async exists(): Promise<boolean> {
    if (this.path === '') return true;
    for await (const _key of this.cmap.keys(this.prefix)) return true;
    return false;
  }

  /**
   * Creates a child object (confdb_object_create), which becomes visible to others once it has a key. Throws ERR_INVALID_PARAM for a
   * name with a dot or with characters that are invalid in keys.
   */
  create(name: string): ConfdbObject {
    checkName(name);
    return new ConfdbObject(this.cmap, `${this.prefix}${name}`);
  }

  /** Deletes the object with its keys and descendants. Rejects with ERR_NOT_EXIST if it does not exist, ERR_ACCESS for read-only keys. */
  async destroy(): Promise<void> {
    const keys: string[] = [];
    for await (const { key } of this.cmap.keys(this.prefix)) keys.push(key);
    if (keys.length === 0) throw new CsError('ERR_NOT_EXIST', `there is no object ${this.path}.`);
    for (const key of keys) await this.cmap.delete(key);
  }

  /** The direct children (confdb_object_iter), or only the one with this name (confdb_object_find). */
  async *children(name?: string): AsyncGenerator<ConfdbObject, void, undefined> {
    if (name !== undefined) checkName(name);
    const { prefix } = this;
    const seen = new Set<string>();
    for await (const { key } of this.cmap.keys(name === undefined ? prefix : `${prefix}${name}.`)) {
      const dot = key.indexOf('.', prefix.length);
      if (dot < 0) continue;
      const child = key.slice(0, dot);
      if (seen.has(child)) continue;
      seen.add(child);
      yield new ConfdbObject(this.cmap, child);
    }
  }

  /** The direct child with this name, or undefined (confdb_object_find). */
  async find(name: string): Promise<ConfdbObject | undefined> {
    for await (const child of this.children(name)) return child;
    return undefined;
  }

  /** The keys of this object with their values (confdb_key_iter). */
  async *keys(): AsyncGenerator<readonly [key: string, entry: CmapEntry], void, undefined> {
    const { prefix } = this;
    for await (const [key, entry] of this.cmap.entries(prefix)) {
      if (!key.includes('.', prefix.length)) yield [key.slice(prefix.length), entry];
    }
  }

  /** A key's value with its type (confdb_key_get_typed); undefined if there is none. */
  keyGet(key: string): Promise<CmapEntry | undefined>;
  /** A key's value if it has this type. Rejects with ERR_INVALID_PARAM for another. */
  keyGet<T extends CmapTypeName>(key: string, type: T): Promise<CmapTypes[T] | undefined>;
  keyGet(key: string, type?: CmapTypeName): Promise<CmapEntry | CmapEntry['value'] | undefined> {
    const full = this.keyOf(key);
    return type === undefined ? this.cmap.get(full) : this.cmap.get(full, type);
  }

  /** Creates a key (confdb_key_create_typed). Rejects with ERR_EXIST if it already exists. */
  async keyCreate<T extends CmapTypeName>(key: string, type: T, value: CmapInput[T]): Promise<void> {
    const full = this.keyOf(key);
    if (await this.cmap.get(full)) throw new CsError('ERR_EXIST', `the key ${full} exists: replace it.`);
    await this.cmap.set(full, type, value);
  }

  /** Replaces a key's value, keeping its type (confdb_key_replace). Rejects with ERR_NOT_EXIST if there is no such key. */
  async keyReplace(key: string, value: CmapInput[CmapTypeName]): Promise<void> {
    const full = this.keyOf(key);
    const entry = await this.cmap.get(full);
    if (!entry) throw new CsError('ERR_NOT_EXIST', `there is no key ${full}: create it.`);
    await this.cmap.set(full, entry.type, value as never);
  }

  /** Adds one and returns the new value (confdb_key_increment). The value is read separately, so it may include concurrent changes. */
  keyIncrement(key: string): Promise<number | bigint> {
    return this.count(key, 1);
  }

  /** Subtracts one; see `keyIncrement`. */
  keyDecrement(key: string): Promise<number | bigint> {
    return this.count(key, -1);
  }

  /** Deletes a key (confdb_key_delete). Rejects with ERR_NOT_EXIST if there is none. */
  async keyDelete(key: string): Promise<void> {
    await this.cmap.delete(this.keyOf(key));
  }

  private async count(key: string, step: number): Promise<number | bigint> {
    const full = this.keyOf(key);
    await this.cmap.adjust(full, step);
    return (await this.cmap.get(full))?.value as number | bigint;
  }

  private keyOf(key: string): string {
    checkName(key);
    return `${this.prefix}${key}`;
  }
}

const NAME = /^[a-zA-Z0-9_\-/:]+$/;

function checkName(name: string): void {
  if (NAME.test(name)) return;
  throw new CsError(
    'ERR_INVALID_PARAM',
    `"${name}" is not a valid object or key name: use a-z A-Z 0-9 _ - / : and no dot.`,
  );
}

/** The paths of the objects that contain a cmap key, outermost first. */
function objectsOf(key: string): string[] {
  const names = key.split('.');
  return names.slice(0, -1).map((_, i) => names.slice(0, i + 1).join('.'));
}

function isAtDepthOne(event: ConfdbEvent, object: ConfdbObject): boolean {
  if (!('object' in event)) return true;
  if ('key' in event) return event.object.path === object.path;
  return event.object.parent?.path === object.path;
}
