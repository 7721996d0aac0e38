import type { Filter } from './messages.proto.js';
import { FilterType } from './protocol.js';

/** The events that a subscription asks for. */
export interface Selection {
  readonly filters: readonly Filter[];
  /** As in openais: a filter for which an event has no pattern matches. */
  readonly ignoreSurplusFilters: boolean;
}

const empty = new Uint8Array(0);

/**
 * Whether every filter matches the pattern at the same index. Surplus patterns are ignored, and a missing pattern counts as empty. The
 * comparison is bytewise and includes zero bytes.
 */
export function matches({ filters, ignoreSurplusFilters }: Selection, patterns: readonly Uint8Array[]): boolean {
  return filters.every(
    (filter, place) =>
      (ignoreSurplusFilters && place >= patterns.length) || matchesOne(filter, patterns[place] ?? empty),
  );
}

function matchesOne({ type, pattern: filter }: Filter, pattern: Uint8Array): boolean {
  const surplus = pattern.length - filter.length;
  if (type === FilterType.PASS_ALL) return true;
  if (type === FilterType.PREFIX) return surplus >= 0 && equalAt(pattern, 0, filter);
  if (type === FilterType.SUFFIX) return surplus >= 0 && equalAt(pattern, surplus, filter);
  return type === FilterType.EXACT && surplus === 0 && equalAt(pattern, 0, filter);
}

function equalAt(pattern: Uint8Array, at: number, filter: Uint8Array): boolean {
  for (let i = 0; i < filter.length; i++) if (pattern[at + i] !== filter[i]) return false;
  return true;
}
