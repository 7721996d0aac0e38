import { sameRing } from '../../base/ring.js';
import type { Place, PlacedEntry } from './entry.js';

/** The limit of lines that wait for a node's first ring; more than a daemon logs until then. */
const MAX_EARLY_LINES = 4096;

/**
 * Positions the lines before a node's first ring ahead of that ring's first frame, so that they precede the other nodes' lines on that
 * ring regardless of clock skew.
 */
export async function* placed(entries: AsyncIterable<PlacedEntry>): AsyncGenerator<PlacedEntry> {
  let early: PlacedEntry[] | undefined = [];
  for await (const one of entries) {
    if (early !== undefined && one.place === undefined && early.length < MAX_EARLY_LINES) {
      early.push(one);
      continue;
    }
    const { place } = one;
    for (const { entry } of early ?? []) yield { entry, ...(place && { place: { ...place, sequence: 0 } }) };
    early = undefined;
    yield one;
  }
  yield* early ?? [];
}

interface Head {
  readonly entries: AsyncIterator<PlacedEntry>;
  next: PlacedEntry;
}

/**
 * Merges the logs of several nodes into one consistent order. Each node's lines keep their order. A line written before a frame
 * precedes another node's line written after it, and a ring's lines precede those of the next ring that both nodes were on. Timestamps
 * order the rest.
 */
export async function* merge(logs: readonly AsyncIterable<PlacedEntry>[]): AsyncGenerator<PlacedEntry> {
  let heads: Head[] = [];
  const open = logs.map((log) => log[Symbol.asyncIterator]());
  try {
    for (const entries of open) {
      const { value, done } = await entries.next();
      if (!done) heads.push({ entries, next: value });
    }
    while (heads.length > 0) {
      const head = earliest(heads);
      yield head.next;
      const { value, done } = await head.entries.next();
      if (done) heads = heads.filter((other) => other !== head);
      else head.next = value;
    }
  } finally {
    for (const entries of open) await entries.return?.();
  }
}

function earliest(heads: readonly Head[]): Head {
  const byClock = heads.length === 1 ? heads : [...heads].sort((a, b) => a.next.entry.timeMs - b.next.entry.timeMs);
  // One always qualifies: no entry precedes that with the lowest ring and frame.
  return byClock.find(({ next }) => !heads.some((other) => other.next !== next && comesBefore(other.next, next)))!;
}

/** Whether `a` precedes `b` in the ring's order. The entries are from different nodes. */
function comesBefore(a: PlacedEntry, b: PlacedEntry): boolean {
  if (a.place === undefined || b.place === undefined) return false;
  if (sameRing(a.place.ring, b.place.ring)) return a.place.sequence < b.place.sequence;
  return a.place.ring.seq < b.place.ring.seq && isMember(a, b.place);
}

function isMember({ entry }: PlacedEntry, { members }: Place): boolean {
  return entry.nodeId !== undefined && members.includes(entry.nodeId);
}
