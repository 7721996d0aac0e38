import type { Origin, Place } from './errors.js';
import type { CmapEntry } from './model.js';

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

  has(path: string): boolean {
    return this.keys.has(path);
  }

  find(path: string): StoredEntry | undefined {
    return this.keys.get(path);
  }

  string(path: string): string | undefined {
    const value = this.keys.get(path)?.entry.value;
    return typeof value === 'string' ? value : undefined;
  }

  number(path: string): number | undefined {
    const value = this.keys.get(path)?.entry.value;
    return typeof value === 'number' ? value : undefined;
  }

  bigint(path: string): bigint | undefined {
    const value = this.keys.get(path)?.entry.value;
    return typeof value === 'bigint' ? value : undefined;
  }

  /** A key with its value, for a message. A key that may be unset needs a `fallback`. */
  placeOf(path: string, fallback?: Origin): Place {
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
