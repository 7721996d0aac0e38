import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { exists, MapOperations, quoted } from '../protocol/map.js';
import type { Item, Page, Poll, Range } from '../protocol/map.proto.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import type { WaitOptions } from './options.js';
import { untilStopped } from './until-stopped.js';
import { NO_POSITION, WatchOrder } from './watch-order.js';

type ReadOptions = WaitOptions & { readonly stale?: boolean | undefined };

/** A program that is always slower than the writers must not read for ever. */
const MAX_ATTEMPTS = 3;

/** The keys of a range at one revision, in order. It begins again if the history no longer reaches back to its first page. */
export async function readRange(link: SessionClient, range: Range, options: ReadOptions): Promise<Omit<Page, 'more'>> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    try {
      return await readPages(link, range, options);
    } catch (thrown) {
      if ((thrown as ClusterError | undefined)?.code !== 'COMPACTED') throw thrown;
    }
  }
  const text = `the map has changed faster than this program could read the keys with the prefix ${quoted(range.key)}`;
  throw new ClusterError('COMPACTED', `${text}: use a longer prefix, or try again later`);
}

/** The changes that are made between the pages are applied to them. */
async function readPages(link: SessionClient, range: Range, options: ReadOptions): Promise<Omit<Page, 'more'>> {
  let page = await (options.stale === true
    ? readStale(link, range, options)
    : link.call(MapOperations.read, range, options));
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

/** The client may have moved to a node that is behind, or its node may have crashed before its disk had a change that it had applied. */
async function readStale(link: SessionClient, range: Range, options: WaitOptions): Promise<Page> {
  const order = WatchOrder.of(link);
  const { announcedRevision } = order;
  const page = await link.call(MapOperations.readStale, range, options);
  if (page.revision >= announcedRevision) return page;
  const current = await link.call(MapOperations.read, range, options);
  // A cluster that has lost its state has lower revisions.
  order.announcedRevision = Math.min(order.announcedRevision, current.revision);
  return current;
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
    const order = WatchOrder.of(link);
    const cursor = order.open();
    const options = { signal: stop, isUnordered: true };
    const polling = { ...options, timeoutMs: Infinity, arrived: () => (cursor.polledAfter = undefined) };
    // The initial values may have replaced some that precede a message. They go first unless a subscription is older than the watch.
    let goesFirst = afterRevision === undefined && !order.hasSubscribed;
    try {
      // Only the first request has a timeout, so that a cluster which cannot serve at all is reported.
      for (let page = await firstPage(link, range, afterRevision, options); ; goesFirst = false) {
        for (const item of page.items) {
          const turn = order.turnOf(cursor, goesFirst ? NO_POSITION : item.revision || page.revision);
          if (turn !== undefined) await turn;
          if (stop.aborted || link.isClosed) return;
          yield convert(item);
          order.awaited(cursor);
        }
        cursor.maybeSlow = page.more === true;
        order.reached(cursor, page.revision);
        order.polling(cursor);
        page = await poll(link, { ...range, after: page.revision, wait: true }, polling);
      }
    } finally {
      order.close(cursor);
    }
  });
}

async function firstPage(
  link: SessionClient,
  range: Range,
  afterRevision: number | undefined,
  options: WaitOptions,
): Promise<Omit<Page, 'more'> & Partial<Page>> {
  if (afterRevision !== undefined) return pollCurrent(link, { ...range, after: afterRevision, wait: false }, options);
  const page = await readRange(link, range, options);
  page.items.sort((a, b) => a.revision - b.revision);
  if (!range.prefix && page.items.length === 0)
    page.items.push({ key: range.key, value: new Uint8Array(0), revision: 0 });
  return page;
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
