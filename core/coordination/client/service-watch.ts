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

/** Yields the result of a defined service's read whenever it differs. */
export async function* watchRead(order: WatchOrder, watched: WatchedRead, signal: AbortSignal): AsyncIterable<unknown> {
  const cursor = order.open(watched.service, watched.link);
  try {
    for (let known: number | undefined; ;) {
      const position = order.lowerBound(cursor);
      const result = await watched.read(known === undefined);
      const hash = hashOf(result);
      if (hash !== known) {
        await order.turnOf(cursor, await order.upperBound(cursor));
        signal.throwIfAborted();
        yield decodeOptional(result);
        order.awaited(cursor);
      }
      known = hash;
      order.polling(cursor, position);
      await awaitChange(cursor, { ...watched.invocation, known }, signal);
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
