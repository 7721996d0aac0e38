/** Encodes each item only when it is read, so that a large snapshot does not block the event loop. */
export function* encodeEach<T>(items: Iterable<T>, encode: (item: T) => Uint8Array): Generator<Uint8Array, void> {
  for (const item of items) yield encode(item);
}

export function* concatenated(...lists: Iterable<Uint8Array>[]): Generator<Uint8Array, void> {
  for (const list of lists) yield* list;
}
