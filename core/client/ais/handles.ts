import type { Entropy } from '../../base/entropy.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { SaError } from '../protocol/ais/error.js';

/** A type of handle. A handle of one type is invalid as any other type. */
export class HandleType<T extends object> {
  /** Only for the compiler, to distinguish handle types by their objects. */
  declare readonly object: T;

  /** @param what the name of the type in errors, such as "lock resource" */
  constructor(readonly what: string) {}
}

const INDEX_BITS = 32n;
const INDEX_MASK = (1n << INDEX_BITS) - 1n;

/**
 * A handle's records should not be object literals. Once many from one literal have lived long, V8 allocates all later ones in the old
 * space, where they keep the objects of destroyed handles alive until a full garbage collection.
 */
class Entry {
  constructor(
    readonly handle: bigint,
    readonly type: HandleType<object>,
    readonly object: object,
  ) {}
}

/** No two live handles of a database have the same index. A program in JavaScript may pass anything, which gets -1. */
export function indexOfHandle(handle: bigint): number {
  return typeof handle === 'bigint' ? Number(handle & INDEX_MASK) : -1;
}

/**
 * Issues 64-bit handles: an entry index in the low half and a random check value in the high half. A handle that was never issued or
 * was destroyed is detected even if its entry has been reused. 0 is never a valid handle.
 */
export class HandleDatabase {
  /** By index. A Map would retain the objects of destroyed handles until a full garbage collection. */
  private readonly entries: (Entry | undefined)[] = [];
  private readonly free: number[] = [];

  /** @param entropy the source of the check values; by default the operating system's */
  constructor(private readonly entropy: Entropy = new NodeEntropy()) {}

  /** The number of live handles. */
  get size(): number {
    return this.entries.length - this.free.length;
  }

  /** Registers an object, and returns its new handle. */
  create<T extends object>(type: HandleType<T>, object: T): bigint {
    const index = this.free.pop() ?? this.entries.length;
    const handle = (BigInt(1 + this.entropy.below(2 ** 32 - 1)) << INDEX_BITS) | BigInt(index);
    this.entries[index] = new Entry(handle, type, object);
    return handle;
  }

  /** The handle's object, or undefined. */
  find<T extends object>(type: HandleType<T>, handle: bigint): T | undefined {
    const entry = this.entries[indexOfHandle(handle)];
    return entry !== undefined && entry.handle === handle && entry.type === type ? (entry.object as T) : undefined;
  }

  /** The handle's object. Throws ERR_BAD_HANDLE. */
  get<T extends object>(type: HandleType<T>, handle: bigint): T {
    const object = this.find(type, handle);
    if (object === undefined) throw badHandle(type.what);
    return object;
  }

  /** Invalidates the handle. Idempotent. */
  destroy(handle: bigint): void {
    const index = indexOfHandle(handle);
    if (index < 0 || this.entries[index]?.handle !== handle) return;
    this.entries[index] = undefined;
    this.free.push(index);
  }
}

/** The ERR_BAD_HANDLE error for a handle of the type named `what`. */
export function badHandle(what: string): SaError {
  return new SaError('ERR_BAD_HANDLE', `this is not a valid ${what}, or it was closed or finalized; open a new one`);
}
