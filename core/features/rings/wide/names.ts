import { keyOf } from '../../../services/cpg/processes.js';
import { mix } from './wire.js';

/** The names of `rings.wide`: whole names, and prefixes that end in `*`. */
export class WideNames {
  /** Sorted. */
  patterns: readonly string[] = [];
  /** Equal for equal lists, in any order. */
  digest = 0;
  private readonly names = new Set<string>();
  private prefixes: string[] = [];

  constructor(patterns: readonly string[]) {
    this.set(patterns);
  }

  set(patterns: readonly string[]): void {
    const encoder = new TextEncoder();
    const sorted = (this.patterns = [...new Set(patterns)].sort());
    this.names.clear();
    this.prefixes = [];
    for (const pattern of sorted) {
      const key = keyOf(encoder.encode(pattern));
      if (key.endsWith('*')) this.prefixes.push(key.slice(0, -1));
      else this.names.add(key);
    }
    this.digest = encoder.encode(sorted.join('\n')).reduce(mix, 1);
  }

  /** Many C programs count the terminating NUL in a name's length. Such a name matches too, and is a group of its own. */
  has(name: Uint8Array): boolean {
    const key = keyOf(name.at(-1) === 0 ? name.subarray(0, -1) : name);
    return this.names.has(key) || this.prefixes.some((prefix) => key.startsWith(prefix));
  }
}
