import type { EventKind } from '../protocol.js';
import type { CmapEntry, CmapInput, CmapTypeName } from '../../cmap/client/client.js';
import type { StreamOwner } from '../../../client/event-stream.js';

/** A change below a tracked object, or a phase of a reload. */
export interface StoreEvent {
  readonly kind: EventKind;
  readonly prefix?: string;
  readonly key?: string;
  readonly value?: CmapEntry | undefined;
}

/** The source of a client's objects. An object is named by its prefix: its path and a dot, or nothing for the root. */
export interface ObjectStore {
  readonly ended: Promise<Error | undefined>;
  exists(prefix: string): Promise<boolean>;
  /** The last segment of each child's path. */
  children(prefix: string, name?: string): AsyncIterable<string>;
  entries(prefix: string): AsyncIterable<readonly [key: string, entry: CmapEntry]>;
  destroy(prefix: string): Promise<void>;
  get(prefix: string, key: string): Promise<CmapEntry | undefined>;
  create<T extends CmapTypeName>(prefix: string, key: string, type: T, value: CmapInput[T]): Promise<void>;
  replace<T extends CmapTypeName>(prefix: string, key: string, type: T, value: CmapInput[T]): Promise<void>;
  delete(prefix: string, key: string): Promise<void>;
  /** Resolves to the new value. */
  adjust(prefix: string, key: string, step: number): Promise<number | bigint>;
  /** Resolves to the function that stops tracking. */
  track(prefix: string, isRecursive: boolean, listener: (event: StoreEvent) => void): Promise<() => Promise<void>>;
  streamOwner(over: () => Promise<void>): StreamOwner;
}
