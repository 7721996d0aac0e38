import type { Selection } from './filter.js';
import { FilterType } from './protocol.js';

/**
 * The selections whose filters differ only in their bytes. They all compare the same parts of an event's patterns, so one hash of those
 * parts finds the selections that can match.
 */
class Shape<Entry> {
  readonly byHash = new Map<number, Set<Entry>>();

  constructor(private readonly model: Selection) {}

  /** Adds at least the entries that match these patterns. */
  collect(patterns: readonly Uint8Array[], found: Entry[]): void {
    const { filters, ignoreSurplusFilters } = this.model;
    if (ignoreSurplusFilters && patterns.length < filters.length) {
      for (const entries of this.byHash.values()) for (const entry of entries) found.push(entry);
      return;
    }
    const entries = this.byHash.get(hashOf(this.model, patterns));
    if (entries !== undefined) for (const entry of entries) found.push(entry);
  }
}

/** Finds the subscriptions for an event in a time that depends on the number of their shapes, and not on their own. */
export class FilterIndex<Entry extends Selection> {
  readonly shapes = new Map<string, Shape<Entry>>();

  add(entry: Entry): void {
    const [key, hash] = keysOf(entry);
    const shape = this.shapes.get(key) ?? new Shape<Entry>(entry);
    shape.byHash.set(hash, (shape.byHash.get(hash) ?? new Set<Entry>()).add(entry));
    this.shapes.set(key, shape);
  }

  delete(entry: Entry): void {
    const [key, hash] = keysOf(entry);
    const byHash = this.shapes.get(key)?.byHash;
    const entries = byHash?.get(hash);
    if (entries?.delete(entry) && entries.size === 0) byHash!.delete(hash);
    if (byHash?.size === 0) this.shapes.delete(key);
  }
}

function keysOf(selection: Selection): [shape: string, hash: number] {
  const { filters, ignoreSurplusFilters } = selection;
  const shape = `${ignoreSurplusFilters} ${filters.map(({ type, pattern }) => `${type}:${pattern.length}`).join()}`;
  const ownPatterns = filters.map(({ pattern }) => pattern);
  return [shape, hashOf(selection, ownPatterns)];
}

/** FNV-1a of the bytes that the filters compare. It has 30 bits, so that it is no object on the heap. */
function hashOf({ filters }: Selection, patterns: readonly Uint8Array[]): number {
  let hash = 0x811c9dc5;
  for (let place = 0; place < filters.length; place++) {
    const { type, pattern: filter } = filters[place]!;
    const pattern = patterns[place];
    if (type === FilterType.PASS_ALL || pattern === undefined || pattern.length < filter.length) continue;
    const start = type === FilterType.SUFFIX ? pattern.length - filter.length : 0;
    for (let at = start; at < start + filter.length; at++) hash = Math.imul(hash ^ pattern[at]!, 0x01000193);
  }
  return hash >>> 2;
}
