import type { PartHost } from '../../../replication/sessions/part.js';
import { NO_BYTES } from '../protocol/defined.js';
import type { ContentsPage, ContentsRange } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { PAGE_BYTES, type DefinedState } from './state.js';
import { TIMER_PREFIX } from './timers.js';

const PAGE_ENTRIES = 500;
/** An author's keys, and those of timers behind their prefix, begin here. Chorale's own come before. */
const FIRST_KEY = '\x01';

/** One page of a service's keys or timers, for an operator. It runs no code of the service. */
export function contentsPage(host: PartHost<DefinedState>, range: ContentsRange, engine: DefinedEngine): ContentsPage {
  const { prefix, after, timers, omitsValues } = range;
  const { keys } = host.state;
  const space = timers ? TIMER_PREFIX : '';
  const first = [FIRST_KEY, prefix, `${after}\0`].reduce((a, b) => (a > b ? a : b));
  const limit = Math.min(range.limit || PAGE_ENTRIES, PAGE_ENTRIES);
  const page: ContentsPage = { entries: [], more: false };
  const places = timers ? engine.effectRuns.places : undefined;
  if (timers) page.now = engine.timeAfter(host.state.header.time);
  let bytes = 0;
  for (const key of keys.keysFrom(space + first)) {
    if (!key.startsWith(space + prefix)) break;
    if (page.entries.length >= limit || bytes >= PAGE_BYTES) return { ...page, more: true };
    const value = omitsValues ? NO_BYTES : keys.get(key)!.value;
    const remainingMs = timers ? Math.ceil(host.timerRemaining(key) ?? 0) : 0;
    const node = places?.get(key);
    page.entries.push({ key: key.slice(space.length), value, remainingMs, ...(node !== undefined && { node }) });
    bytes += key.length + value.length;
  }
  return page;
}
