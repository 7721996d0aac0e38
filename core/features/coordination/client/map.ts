import { typeName } from '../../../base/bytes.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { exists, MapOperations, MAX_KEY_BYTES } from '../protocol/map.js';
import { Action, type Item, type Outcome, type Step } from '../protocol/map.proto.js';
import { decodeValue, encodeValue, invalid, type Value } from '../protocol/values.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { readRange, watchRange } from './map-reads.js';
import { checkName, checkOptions, WAIT_OPTIONS, type WaitOptions } from './options.js';

export interface MapEntry<T = Value> {
  readonly key: string;
  readonly value: T;
  /** The revision of the key's last change. A read reports 0 for a key that does not exist. */
  readonly revision: number;
}

export interface MapReadOptions extends WaitOptions {
  /** Reads this node's copy, which may be behind, and works without quorum. */
  readonly stale?: boolean | undefined;
}

export interface MapCondition {
  /** The call fails with CONFLICT unless the key has this revision. 0 requires that the key does not exist. */
  readonly ifRevision?: number | undefined;
}

export interface MapLifetime {
  /** Deletes the key after this time, unless it is set again. */
  readonly ttlMs?: number | undefined;
  /** Deletes the key when this client ends. */
  readonly session?: boolean | undefined;
}

export interface MapWatchOptions {
  /** Watches all keys that begin with the key. */
  readonly prefix?: boolean | undefined;
  /** Begins with the changes after this revision, instead of the present values. */
  readonly afterRevision?: number | undefined;
  /** Ends the iteration. */
  readonly signal?: AbortSignal | undefined;
}

export type MapStep =
  | ({ readonly set: string; readonly value: unknown } & MapCondition & MapLifetime)
  | ({ readonly delete: string } & MapCondition)
  | { readonly check: string; readonly ifRevision: number };

const LIFETIME = { ttlMs: 'milliseconds', session: 'boolean' } as const;
const READ_OPTIONS = { ...WAIT_OPTIONS, stale: 'boolean' } as const;
const DELETE_OPTIONS = { ...WAIT_OPTIONS, ifRevision: 'count' } as const;
const SET_OPTIONS = { ...DELETE_OPTIONS, ...LIFETIME } as const;
const NO_VALUE = new Uint8Array(0);
const NO_OPTIONS = {};

/** The cluster's durable key-value store. Values are JSON values, strings and bytes; a type argument is not checked. */
export class DurableMap {
  readonly #link: SessionClient;

  /** @internal */
  constructor(link: SessionClient) {
    this.#link = link;
  }

  /** The value is undefined, and the revision 0, if the key does not exist. */
  async get<T = Value>(key: string, options: MapReadOptions = NO_OPTIONS): Promise<MapEntry<T | undefined>> {
    checkKey(key);
    checkOptions('map.get', options, READ_OPTIONS);
    const operation = options.stale === true ? MapOperations.readStale : MapOperations.read;
    const [item] = (await this.#link.call(operation, { key, prefix: false }, options)).items;
    return item === undefined ? { key, value: undefined, revision: 0 } : entryOf(item);
  }

  /** The keys that begin with the prefix, in order, as they were at one revision. */
  async list<T = Value>(prefix = '', options: MapReadOptions = NO_OPTIONS): Promise<MapEntry<T>[]> {
    if (prefix !== '') checkKey(prefix);
    checkOptions('map.list', options, READ_OPTIONS);
    return (await readRange(this.#link, { key: prefix, prefix: true }, options)).items.map(entryOf<T>);
  }

  /** Resolves when the value is committed to disk. */
  async set(
    key: string,
    value: unknown,
    options: MapCondition & MapLifetime & WaitOptions = NO_OPTIONS,
  ): Promise<{ readonly revision: number }> {
    checkOptions('map.set', options, SET_OPTIONS);
    const { revision } = await this.#transact([stepOf(Action.SET, key, options, value)], options);
    return { revision };
  }

  /** Sets the key to `change(value)`. If another client changes the key meanwhile, `change` is called again. */
  async update<T = Value>(
    key: string,
    change: (value: T | undefined) => T | Promise<T>,
    options: MapLifetime & WaitOptions = NO_OPTIONS,
  ): Promise<MapEntry<T>> {
    checkOptions('map.update', options, { ...WAIT_OPTIONS, ...LIFETIME });
    if (typeof change !== 'function') throw invalid(`map.update needs a function, not ${typeName(change)}`);
    const { signal, timeoutMs } = options;
    for (;;) {
      const old = await this.get<T>(key, { signal, timeoutMs });
      const value = await change(old.value);
      try {
        return { key, value, ...(await this.set(key, value, { ...options, ifRevision: old.revision })) };
      } catch (error) {
        if (!(error instanceof ClusterError) || error.code !== 'CONFLICT') throw error;
      }
    }
  }

  /** Resolves to whether the key existed. */
  async delete(key: string, options: MapCondition & WaitOptions = NO_OPTIONS): Promise<boolean> {
    checkOptions('map.delete', options, DELETE_OPTIONS);
    return (await this.#transact([stepOf(Action.DELETE, key, options)], options)).deleted > 0;
  }

  /** Applies all steps at one revision. If a condition does not hold, it applies none and rejects with CONFLICT. */
  async transaction(
    steps: readonly MapStep[],
    options: WaitOptions = NO_OPTIONS,
  ): Promise<{ readonly revision: number }> {
    checkOptions('map.transaction', options, WAIT_OPTIONS);
    if (!Array.isArray(steps)) throw invalid(`map.transaction needs an array of steps, not ${typeName(steps)}`);
    const { revision } = await this.#transact(Array.from(steps, transactionStep), options);
    return { revision };
  }

  /**
   * Yields the present value, or all present keys of a prefix, and then every change in order. The value of a deleted key is undefined.
   * The watch continues through outages, and rejects with COMPACTED if the cluster no longer has the changes that it missed.
   */
  watch<T = Value>(
    key: string,
    options: MapWatchOptions = NO_OPTIONS,
  ): AsyncIterableIterator<MapEntry<T | undefined>> & AsyncDisposable {
    checkOptions('map.watch', options, { prefix: 'boolean', afterRevision: 'count', signal: 'signal' });
    const { prefix = false, afterRevision, signal } = options;
    if (!prefix || key !== '') checkKey(key);
    return watchRange(this.#link, { key, prefix }, afterRevision, signal, entryOf<T | undefined>);
  }

  #transact(steps: Step[], options: WaitOptions): Promise<Outcome> {
    return this.#link.call(MapOperations.transact, { steps }, options);
  }
}

function checkKey(key: unknown): asserts key is string {
  checkName('a key of the map', key, MAX_KEY_BYTES);
}

function entryOf<T>(item: Item): MapEntry<T> {
  return { key: item.key, value: (exists(item) ? decodeValue(item.value) : undefined) as T, revision: item.revision };
}

function stepOf(action: Action, key: unknown, options: MapCondition & MapLifetime, value?: unknown): Step {
  checkKey(key);
  const { ifRevision, ttlMs = Infinity, session = false } = options;
  if (ttlMs === 0) throw invalid('ttlMs must be above 0: leave it out for a key that does not expire');
  const encoded = action === Action.SET ? encodeValue(value) : NO_VALUE;
  const step: Step = {
    action,
    key,
    value: encoded,
    ttlMs: ttlMs > Number.MAX_SAFE_INTEGER ? 0 : Math.ceil(ttlMs),
    session,
  };
  if (ifRevision !== undefined) step.ifRevision = ifRevision;
  return step;
}

/** @internal */
export function transactionStep(step: MapStep): Step {
  const what = 'a step of map.transaction';
  if (typeof step !== 'object' || step === null) throw invalid(`${what} must be an object, not ${typeName(step)}`);
  if ('set' in step) {
    checkOptions(what, step, { set: 'any', value: 'any', ifRevision: 'count', ...LIFETIME });
    return stepOf(Action.SET, step.set, step, step.value);
  }
  if ('delete' in step) {
    checkOptions(what, step, { delete: 'any', ifRevision: 'count' });
    return stepOf(Action.DELETE, step.delete, step);
  }
  if (!('check' in step) || step.ifRevision === undefined) {
    throw invalid(`${what} must be { set: key, value }, { delete: key } or { check: key, ifRevision }`);
  }
  checkOptions(what, step, { check: 'any', ifRevision: 'count' });
  return stepOf(Action.CHECK, step.check, step);
}
