import { keyOf } from '../cpg/processes.js';
import { mix } from './wire.js';

/** The names of `rings.wide`: whole names, and prefixes that end in `*`. */
export class WideNames {
  /** Equal for equal lists, in any order. */
  readonly digest: number;
  private readonly names = new Set<string>();
  private readonly prefixes: string[] = [];

  constructor(patterns: readonly string[]) {
    const encoder = new TextEncoder();
    const sorted = [...new Set(patterns)].sort();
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
