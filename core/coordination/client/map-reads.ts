import { ClusterError } from '../../protocol/cluster-error.js';
import { exists, MapOperations } from '../protocol/map.js';
import type { Item, Page, Poll, Range } from '../protocol/map.proto.js';
import type { SessionClient } from '../../client/session/session-client.js';
import type { WaitOptions } from './options.js';
import { untilStopped } from './until-stopped.js';
import { WatchPages } from './watch-pages.js';

/** The keys of a range at one revision, in order. They are read in pages, and the changes made meanwhile are applied to them. */
export async function readRange(
  link: SessionClient,
  range: Range,
  options: WaitOptions & { readonly stale?: boolean | undefined },
): Promise<Omit<Page, 'more'>> {
  let page = await link.call(options.stale === true ? MapOperations.readStale : MapOperations.read, range, options);
  if (!page.more) return page;
  const latest = new Map<string, Item>();
  const take = ({ items }: Page): void => {
    for (const item of items) if (item.revision > (latest.get(item.key)?.revision ?? 0)) latest.set(item.key, item);
  };
  let { revision } = page;
  take(page);
  while (page.more) {
    const next = { ...range, after: page.items.at(-1)!.key };
    page = await link.call(MapOperations.readStale, next, options);
    // The client may have reconnected to a node that is behind.
    if (page.revision < revision) page = await link.call(MapOperations.read, next, options);
    take(page);
    while (revision < page.revision) {
      const changes = await poll(link, { ...range, after: revision, wait: false }, options);
      take(changes);
      revision = changes.revision;
    }
  }
  return { items: [...latest.values()].filter(exists).sort((a, b) => (a.key < b.key ? -1 : 1)), revision };
}

/** The iteration ends when the signal aborts or the client is closed. */
export function watchRange<T>(
  link: SessionClient,
  range: Range,
  afterRevision: number | undefined,
  signal: AbortSignal | undefined,
  convert: (item: Item) => T,
): AsyncIterableIterator<T> & AsyncDisposable {
  return untilStopped(link, signal, async function* (stop) {
    for await (const items of pages(link, range, afterRevision, stop)) {
      for (const item of items) {
        if (stop.aborted || link.isClosed) return;
        yield convert(item);
      }
    }
  });
}

async function* pages(
  link: SessionClient,
  range: Range,
  afterRevision: number | undefined,
  signal: AbortSignal,
): AsyncIterable<Item[]> {
  // Only the first request has a timeout, so that a cluster which cannot serve at all is reported.
  let page: Omit<Page, 'more'>;
  if (afterRevision === undefined) {
    page = await readRange(link, range, { signal });
    page.items.sort((a, b) => a.revision - b.revision);
    if (!range.prefix && page.items.length === 0)
      page.items.push({ key: range.key, value: new Uint8Array(0), revision: 0 });
  } else {
    page = await pollCurrent(link, { ...range, after: afterRevision, wait: false }, { signal });
  }
  yield page.items;
  const changes = new WatchPages(link, page.revision, (after, watch) =>
    poll(link, { ...range, after, wait: true, watch }, { signal, timeoutMs: Infinity }),
  );
  try {
    for (;;) yield await changes.next();
  } finally {
    changes.close();
  }
}

async function poll(link: SessionClient, request: Poll, options: WaitOptions): Promise<Page> {
  const page = await link.call(MapOperations.poll, request, options);
  return page.revision >= request.after ? page : pollCurrent(link, { ...request, wait: false }, options);
}

/** Waits until the node has caught up. */
async function pollCurrent(link: SessionClient, request: Poll, options: WaitOptions): Promise<Page> {
  const page = await link.call(MapOperations.pollCurrent, request, options);
  if (page.revision >= request.after) return page;
  const text = `the map is at revision ${page.revision}, before revision ${request.after}: the cluster has lost its state, or the revision is not from this cluster`;
  throw new ClusterError('COMPACTED', `${text}. Start a new watch, which begins with the present values`);
}
