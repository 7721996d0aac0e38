import type { DirectiveKey } from '../../base/directives/index.js';
import type { Origin, Place } from './errors.js';
import type { CmapEntry } from './model.js';

/** A key that the compiler can tell from every directive does not compile. Computed parts match anything. */
type Known<Key extends string> = Key extends DirectiveKey
  ? Key
  : [Extract<DirectiveKey, Key>] extends [never]
    ? DirectiveKey
    : Key;

/** A key with its typed value and origin. */
export interface StoredEntry {
  readonly entry: CmapEntry;
  readonly origin: Origin;
}

/** Typed keys of one configuration under their cmap paths, in the order they were first set. */
export class ConfigStore {
  private readonly keys = new Map<string, StoredEntry>();

  set(entry: CmapEntry, origin: Origin): void {
    this.keys.set(entry.path, { entry, origin });
  }

  has<Key extends string>(path: Known<Key>): boolean {
    return this.keys.has(path);
  }

  find<Key extends string>(path: Known<Key>): StoredEntry | undefined {
    return this.keys.get(path);
  }

  string<Key extends string>(path: Known<Key>): string | undefined {
    const value = this.keys.get(path)?.entry.value;
    return typeof value === 'string' ? value : undefined;
  }

  number<Key extends string>(path: Known<Key>): number | undefined {
    const value = this.keys.get(path)?.entry.value;
    return typeof value === 'number' ? value : undefined;
  }

  bigint<Key extends string>(path: Known<Key>): bigint | undefined {
    const value = this.keys.get(path)?.entry.value;
    return typeof value === 'bigint' ? value : undefined;
  }

  /** A key with its value, for a message. A key that may be unset needs a `fallback`. */
  placeOf<Key extends string>(path: Known<Key>, fallback?: Origin): Place {
    const stored = this.keys.get(path);
    // The file has no numbers in the names of these sections.
    const key = path.replace(/^(nodelist\.node|totem\.interface)\.\d+/, '$1');
    return stored === undefined
      ? { origin: fallback!, key }
      : { origin: stored.origin, key, value: `${stored.entry.value}` };
  }

  /** Every key that starts with `prefix`. */
  *under(prefix: string): Iterable<StoredEntry> {
    for (const [path, stored] of this.keys) if (path.startsWith(prefix)) yield stored;
  }

  entries(): CmapEntry[] {
    return [...this.keys.values()].map((stored) => stored.entry);
  }
}
