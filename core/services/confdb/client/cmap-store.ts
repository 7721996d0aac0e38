import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { CmapChange, CmapClient, CmapEntry, CmapInput, CmapTypeName } from '../../cmap/client/client.js';
import type { StreamOwner } from '../../../client/event-stream.js';
import type { ObjectStore, StoreEvent } from './store.js';

/** This key is 1 during a reload, whether it succeeds or not. */
const RELOADING = 'config.totemconfig_reload_in_progress';
const RELOAD_STATUS = 'config.reload_status';

/** The prefixes of cmap's keys as objects, for a daemon without the confdb service, such as Corosync 3. */
export class CmapStore implements ObjectStore {
  constructor(private readonly cmap: CmapClient) {}

  get ended(): Promise<Error | undefined> {
    return this.cmap.ended;
  }

  async exists(prefix: string): Promise<boolean> {
    for await (const _key of this.cmap.keys(prefix)) return true;
    return false;
  }

  async *children(prefix: string, name?: string): AsyncIterable<string> {
    const seen = new Set<string>();
    for await (const { key } of this.cmap.keys(name === undefined ? prefix : `${prefix}${name}.`)) {
      const dot = key.indexOf('.', prefix.length);
      const child = key.slice(prefix.length, dot);
      if (dot < 0 || seen.has(child)) continue;
      seen.add(child);
      yield child;
    }
  }

  async *entries(prefix: string): AsyncIterable<readonly [string, CmapEntry]> {
    for await (const [key, entry] of this.cmap.entries(prefix)) {
      if (!key.includes('.', prefix.length)) yield [key.slice(prefix.length), entry];
    }
  }

  async destroy(prefix: string): Promise<void> {
    const keys: string[] = [];
    for await (const { key } of this.cmap.keys(prefix)) keys.push(key);
    if (keys.length === 0) throw new CsError('ERR_NOT_EXIST', `there is no object ${prefix.slice(0, -1)}.`);
    for (const key of keys) await this.cmap.delete(key);
  }

  get(prefix: string, key: string): Promise<CmapEntry | undefined> {
    return this.cmap.get(prefix + key);
  }

  async create<T extends CmapTypeName>(prefix: string, key: string, type: T, value: CmapInput[T]): Promise<void> {
    if (await this.get(prefix, key)) throw new CsError('ERR_EXIST', `the key ${prefix}${key} exists: replace it.`);
    await this.replace(prefix, key, type, value);
  }

  replace<T extends CmapTypeName>(prefix: string, key: string, type: T, value: CmapInput[T]): Promise<void> {
    return this.cmap.set(prefix + key, type, value);
  }

  delete(prefix: string, key: string): Promise<void> {
    return this.cmap.delete(prefix + key);
  }

  async adjust(prefix: string, key: string, step: number): Promise<number | bigint> {
    return (await this.cmap.adjustAndGet(prefix + key, step))?.value as number | bigint;
  }

  async track(
    prefix: string,
    isRecursive: boolean,
    listener: (event: StoreEvent) => void,
  ): Promise<() => Promise<void>> {
    const { cmap } = this;
    const tree = new KnownObjects();
    const changed = (change: CmapChange): void => {
      for (const event of eventsOf(change, tree)) {
        const holder = event.key === undefined ? event.prefix!.replace(/[^.]*\.$/, '') : event.prefix;
        if (isRecursive || holder === prefix) listener(event);
      }
    };
    // Changes are buffered until the initial read of the tree is complete.
    let early: CmapChange[] | undefined = [];
    const keys = await cmap.onChange(prefix, (change) => (early ? early.push(change) : changed(change)), {
      prefix: true,
    });
    for await (const { key } of cmap.keys(prefix)) tree.add(key);
    const waited = early;
    early = undefined;
    waited.forEach(changed);
    const reloading = ({ newValue }: CmapChange): void => {
      if (newValue?.value === 1) listener({ kind: 'reload started' });
      else void this.reloadOutcome().then(listener);
    };
    const reloads = await cmap.onChange(RELOADING, reloading, { changes: ['add', 'modify'] });
    return async () => void (await Promise.all([keys.stop(), reloads.stop()]));
  }

  streamOwner(over: () => Promise<void>): StreamOwner {
    return this.cmap.streamOwner(over);
  }

  private async reloadOutcome(): Promise<StoreEvent> {
    const status = await this.cmap.get(RELOAD_STATUS).catch(() => undefined);
    const failed = status !== undefined && status.value !== CsErrorCode.OK;
    return { kind: failed ? 'reload failed' : 'reload ended' };
  }
}

/** The events for one key change, including the objects that it creates or destroys. */
function* eventsOf({ kind, key, newValue }: CmapChange, tree: KnownObjects): Generator<StoreEvent> {
  const prefix = key.slice(0, key.lastIndexOf('.') + 1);
  if (kind !== 'delete') for (const path of tree.add(key)) yield { kind: 'object created', prefix: `${path}.` };
  const what = ({ add: 'key created', modify: 'key replaced', delete: 'key deleted' } as const)[kind];
  yield { kind: what, prefix, key: key.slice(prefix.length), value: newValue };
  if (kind === 'delete') for (const path of tree.remove(key)) yield { kind: 'object destroyed', prefix: `${path}.` };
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

/** The paths of the objects that contain a cmap key, outermost first. */
function objectsOf(key: string): string[] {
  const names = key.split('.');
  return names.slice(0, -1).map((_, i) => names.slice(0, i + 1).join('.'));
}
