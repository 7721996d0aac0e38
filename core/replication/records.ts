import type { Steps } from '../base/turns.js';

/** Encodes each item only when it is read, so that a large snapshot does not block the event loop. */
export function* encodeEach<T>(items: Iterable<T>, encode: (item: T) => Uint8Array): Generator<Uint8Array, void> {
  for (const item of items) yield encode(item);
}

/** Many records, whose source can put a byte before each one without copying them one by one. Read them only once. */
export class BulkRecords implements Iterable<Uint8Array> {
  constructor(readonly tagged: (tag: number) => Iterable<Uint8Array>) {}

  *[Symbol.iterator](): Generator<Uint8Array, void> {
    for (const record of this.tagged(0)) yield record.subarray(1);
  }
}

export function* concatenated(...lists: Iterable<Uint8Array>[]): Generator<Uint8Array, void> {
  for (const list of lists) yield* list;
}

/** For `stableSnapshotInSteps`: takes one list of records in each step. Later changes of the state must not affect a list. */
export function* collectRecords<R>(lists: Iterable<Iterable<R>>): Steps<Iterable<R>> {
  const collected: Iterable<R>[] = [];
  for (const list of lists) {
    collected.push(list);
    yield;
  }
  return (function* () {
    for (const list of collected) yield* list;
  })();
}
