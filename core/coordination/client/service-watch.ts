import type { SessionClient } from '../../client/session/session-client.js';
import { DefinedOperations, decodeOptional, hashOf } from '../protocol/defined.js';
import type { Invocation } from '../protocol/defined.proto.js';
import type { Cursor, WatchOrder } from './watch-order.js';

interface WatchedRead {
  readonly service: string;
  readonly link: SessionClient;
  readonly invocation: Invocation;
  read(isFirst: boolean): Promise<Uint8Array>;
}

/** A result that includes all changes up to the position `from`, and none after `to`. */
interface Reading {
  readonly result: Uint8Array;
  readonly from: number;
  readonly to: number;
}

/** Yields the result of a defined service's read whenever it differs. */
export async function* watchRead(order: WatchOrder, watched: WatchedRead, signal: AbortSignal): AsyncIterable<unknown> {
  const { service, link, invocation } = watched;
  const cursor = order.open(service, link);
  let known: number | undefined;
  /** A read at an earlier position could show an older state than the program has seen. */
  let earliest = 0;

  async function readLatest(): Promise<Reading> {
    const from = order.lowerBound(cursor);
    const result = await watched.read(known === undefined);
    return { result, from, to: await order.upperBound(cursor) };
  }

  async function readAt(position: number): Promise<Reading> {
    const request = { ...invocation, position: Math.max(position, earliest), startsWatch: known === undefined };
    // The node may lack the code, and a handler may throw in that state. The latest result then decides whether the watch fails.
    const past = await link.call(DefinedOperations.wait, request, { signal }).catch(() => undefined);
    if (past?.position !== undefined && past.position >= request.position)
      return { result: past.result!, from: past.position, to: past.position };
    const latest = await readLatest();
    return { ...latest, from: Math.max(latest.from, position) };
  }

  try {
    for (;;) {
      let reading = await readLatest();
      // A message between two changes needs the first one's result before it, and must precede the second one's.
      const isAhead = order.nextMessage(cursor) < reading.to;
      do {
        const position = isAhead ? order.nextMessage(cursor) : reading.to;
        if (isAhead) reading = await readAt(position);
        const hash = hashOf(reading.result);
        if (hash !== known) {
          await order.turnOf(cursor, known === undefined ? reading.to : position);
          signal.throwIfAborted();
          yield decodeOptional(reading.result);
          order.awaited(cursor);
        }
        known = hash;
        earliest = reading.to;
        order.polling(cursor, reading.from);
      } while (isAhead && order.nextMessage(cursor) < Infinity);
      await awaitChange(cursor, { ...invocation, known }, signal);
    }
  } finally {
    order.close(cursor);
  }
}

async function awaitChange(cursor: Cursor, invocation: Invocation, stop: AbortSignal): Promise<void> {
  stop.throwIfAborted();
  const controller = new AbortController();
  const abort = (cursor.refresh = (): void => controller.abort());
  stop.addEventListener('abort', abort);
  try {
    await cursor.link.call(DefinedOperations.wait, invocation, { signal: controller.signal, timeoutMs: Infinity });
  } catch (thrown) {
    if (stop.aborted || !controller.signal.aborted) throw thrown;
  } finally {
    cursor.refresh = undefined;
    stop.removeEventListener('abort', abort);
  }
}
