import type { SessionClient } from '../../../client/session/session-client.js';
import { DefinedOperations, decodeOptional, hashOf } from '../protocol/defined.js';
import type { Invocation } from '../protocol/defined.proto.js';
import type { WatchOrder } from './watch-order.js';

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
  /** The last result that the program has, and its hash. */
  let shown: Reading | undefined;
  let known: number | undefined;
  /** The node has served without a break since the last linearizable read, so its copy has all that the program has seen. */
  let trustsCopy = false;
  const removals = (['disconnected', 'unavailable'] as const).map((event) =>
    link.on(event, () => (trustsCopy = false)),
  );

  async function readLinearizable(): Promise<Reading> {
    const from = order.lowerBound(cursor);
    trustsCopy = true;
    const result = await watched.read(known === undefined);
    return { result, from, to: await order.upperBound(cursor) };
  }

  /** Undefined if the node lacks the code, or the handler throws in that state. The latest result decides whether the watch fails. */
  async function readAt(position: number): Promise<Reading | undefined> {
    const request = { ...invocation, position: Math.max(position, shown?.to ?? 0), startsWatch: shown === undefined };
    const past = await link.call(DefinedOperations.wait, request, { signal }).catch(() => undefined);
    if (past?.position === undefined || past.position < request.position || !trustsCopy) return undefined;
    return { result: past.result!, from: past.position, to: past.position };
  }

  async function readAfterChange(): Promise<Reading> {
    const arrived = (): void => (cursor.polledAfter = undefined);
    for (;;) {
      const after = order.hasSubscribed && cursor.through >= 0 ? { after: cursor.through } : undefined;
      const request = { ...invocation, ...after, known: known! };
      order.polling(cursor);
      const reply = await link.call(DefinedOperations.wait, request, { signal, timeoutMs: Infinity, arrived });
      const { position, result = shown!.result, unchangedThrough } = reply;
      if (!trustsCopy || (position ?? unchangedThrough) === undefined) return readLinearizable();
      if (position !== undefined) {
        await order.upperBound(cursor);
        return { result, from: position, to: position };
      }
      order.reached(cursor, unchangedThrough!);
    }
  }

  try {
    for (let latest = await readLinearizable(); ; latest = await readAfterChange()) {
      // A message between two changes needs the first one's result before it, and must precede the second one's.
      let past;
      do {
        const position = Math.min(order.nextMessage(cursor), latest.to);
        past = position < latest.to && order.hasTime ? await readAt(position) : undefined;
        const reading = past ?? latest;
        const hash = hashOf(reading.result);
        if (hash !== known) {
          await order.turnOf(cursor, known === undefined ? reading.to : position);
          signal.throwIfAborted();
          yield decodeOptional(reading.result);
          order.awaited(cursor);
        }
        [shown, known] = [reading, hash];
        order.reached(cursor, reading.from);
      } while (past !== undefined && past.to < latest.from);
    }
  } finally {
    for (const remove of removals) remove();
    order.close(cursor);
  }
}
