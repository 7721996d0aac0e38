import { CsError, CsErrorCode } from '../../base/errors.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { isMaskedKey } from '../../base/passwords.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import { requestHandlers, type Refusals } from '../handlers.js';
import { event, response, RESPONSE_HEADER, textAt } from '../../client/protocol/packet.js';
import { ADJUST_AND_GET_BYTES, ResponseId, VALUE_LIMIT, ValueType, textOf } from './protocol.js';
import type { ClientWrites } from './client-writes.js';
import type { Icmap, KeyMap } from './icmap.js';
import type { KeyChange, Tracker } from './key-trackers.js';
import { mayRead, shownValue } from './rights.js';
import type { ChangeDone, KeyUpdate } from './shared-keys.js';

const { OK, ERR_INVALID_PARAM, ERR_BAD_HANDLE, ERR_BUSY, ERR_ACCESS, ERR_NOT_EXIST, ERR_NO_SECTIONS } = CsErrorCode;

/** A key's name in a message: u16 length, then up to 256 bytes from 8. Clients end it with a zero byte. */
const KEY = 264;
const KEY_ROOM = 256;

/** An iterator that has ended stays ended, even if keys are added. */
interface KeyIterator {
  readonly prefix: string;
  last: string | undefined;
  ended: boolean;
}

interface CmapConnection {
  map: KeyMap;
  readonly iterators: Map<bigint, KeyIterator>;
  readonly trackers: Map<bigint, { readonly tracker: Tracker; readonly instance: bigint }>;
}

export class CmapRequests {
  readonly handlers: readonly RequestHandler[];
  private readonly connections = new Map<Client, CmapConnection>();
  private handle = 0n;

  constructor(
    private readonly icmap: Icmap,
    private readonly statistics: KeyMap,
    refusals: Refusals,
    private readonly writes: ClientWrites,
  ) {
    const answer =
      (handle: (connection: CmapConnection, request: MessageView, client: Client) => Uint8Array | number | undefined) =>
      (client: Client, request: MessageView) => {
        const connection = this.connections.get(client);
        return connection && handle(connection, request, client);
      };
    const change = (id: number, updateOf: (request: MessageView) => KeyUpdate) =>
      answer(
        ({ map }, request, client) =>
          void writes.change(client, updateOf(request), responder(id, request, client), map),
      );
    this.handlers = requestHandlers(refusals, [
      [296, ResponseId.SET, change(ResponseId.SET, setUpdateOf)],
      [280, ResponseId.DELETE, change(ResponseId.DELETE, (request) => ({ kind: 'delete', key: keyAt(request) }))],
      [288, ResponseId.GET, answer((connection, request, client) => this.get(connection.map, request, client))],
      [288, ResponseId.ADJUST, change(ResponseId.ADJUST, adjustUpdateOf)],
      [
        280,
        ResponseId.ITERATOR_INIT,
        answer((connection, request, client) => this.iterate(connection, request, client)),
      ],
      [24, ResponseId.ITERATOR_NEXT, answer(next)],
      [24, ResponseId.ITERATOR_FINALIZE, answer(finalize)],
      [296, ResponseId.TRACK_ADD, answer((connection, request, client) => this.track(connection, request, client))],
      [24, ResponseId.TRACK_DELETE, answer(untrack)],
      [24, ResponseId.SET_MAP, answer((connection, request, client) => this.setMap(connection, request, client))],
    ]);
  }

  connect(client: Client): void {
    this.connections.set(client, { map: this.icmap, iterators: new Map(), trackers: new Map() });
  }

  disconnect(client: Client): void {
    const connection = this.connections.get(client);
    if (!connection) return;
    for (const { tracker } of connection.trackers.values()) connection.map.untrack(tracker);
    this.connections.delete(client);
  }

  private get(map: KeyMap, request: MessageView, client: Client): Uint8Array {
    this.writes.awaitShown(keyAt(request));
    return get(map, request, client);
  }

  private iterate(connection: CmapConnection, request: MessageView, client: Client): Uint8Array {
    const prefix = request.u16(16) === 0 ? '' : keyAt(request);
    if (!mayRead(client, prefix)) return response(ResponseId.ITERATOR_INIT, ERR_ACCESS, 32).bytes;
    this.writes.awaitShown(prefix);
    const handle = ++this.handle;
    connection.iterators.set(handle, { prefix, last: undefined, ended: false });
    return response(ResponseId.ITERATOR_INIT, OK, 32).u64(24, handle).bytes;
  }

  private track(connection: CmapConnection, request: MessageView, client: Client): Uint8Array {
    const key = request.u16(16) === 0 ? '' : keyAt(request);
    const instance = request.u64(288);
    if (!mayRead(client, key)) return response(ResponseId.TRACK_ADD, ERR_ACCESS, 32).bytes;
    try {
      const tracker = connection.map.track(key, request.u32(280), (change) => {
        const shown = mayRead(client, change.key) ? shownChange(change) : undefined;
        if (shown !== undefined) client.event([notification(shown, instance)]);
      });
      const handle = ++this.handle;
      connection.trackers.set(handle, { tracker, instance });
      return response(ResponseId.TRACK_ADD, OK, 32).u64(24, handle).bytes;
    } catch (thrown) {
      if (!(thrown instanceof CsError)) throw thrown;
      return response(ResponseId.TRACK_ADD, thrown.code, 32).bytes;
    }
  }

  private setMap(connection: CmapConnection, request: MessageView, client: Client): number {
    const map = request.u32(16);
    if (connection.iterators.size > 0 || connection.trackers.size > 0) return ERR_BUSY;
    if (map > 1) return ERR_NOT_EXIST;
    // The statistics describe all clients.
    if (map === 1 && client.grant !== undefined) return ERR_ACCESS;
    connection.map = map === 0 ? this.icmap : this.statistics;
    return OK;
  }
}

function responder(id: number, request: MessageView, client: Client): ChangeDone {
  const wantsSum = id === ResponseId.ADJUST && request.length === ADJUST_AND_GET_BYTES;
  return (error, sum) => {
    if (!wantsSum || error !== OK || sum === undefined) return client.respond([response(id, error).bytes]);
    client.respond([
      response(id, OK, 32 + sum.bytes.length)
        .u8(24, sum.type)
        .put(32, sum.bytes).bytes,
    ]);
  };
}

function finalize({ iterators }: CmapConnection, request: MessageView): number {
  return iterators.delete(request.u64(16)) ? OK : ERR_BAD_HANDLE;
}

/** The key of a request: text up to its zero byte; the length beside it is not used, as in Corosync. */
function keyAt(request: MessageView): string {
  return textAt(request, 24, KEY_ROOM);
}

function adjustUpdateOf(request: MessageView): KeyUpdate {
  return { kind: 'adjust', key: keyAt(request), step: request.i32(280) };
}

function setUpdateOf(request: MessageView): KeyUpdate {
  const length = request.u64(280);
  if (length > BigInt(request.length - 296)) {
    throw new MalformedMessage(`it announces a value of ${length} bytes, ${request.length - 296} are present`);
  }
  const type = request.u8(288) as ValueType;
  return { kind: 'set', key: keyAt(request), type, bytes: request.subarray(296, Number(length)) };
}

/** Undefined if only a password has changed. */
function shownChange(change: KeyChange): KeyChange | undefined {
  if (!isMaskedKey(change.key)) return change;
  const [newValue, oldValue] = [change.newValue, change.oldValue].map((value) => shownValue(change.key, value));
  const isSame =
    newValue?.type === ValueType.STRING && oldValue?.type === ValueType.STRING && textOf(newValue) === textOf(oldValue);
  return isSame ? undefined : { ...change, newValue, oldValue };
}

/** The response is as long as the client's buffer, and has no value if that length is 0. */
function get(map: KeyMap, request: MessageView, client: Client): Uint8Array {
  const room = request.u64(280);
  const key = keyAt(request);
  if (!mayRead(client, key)) return response(ResponseId.GET, ERR_ACCESS, 40).bytes;
  const value = shownValue(key, map.get(key));
  if (!value) return response(ResponseId.GET, ERR_NOT_EXIST, 40).bytes;
  const tooShort = room > 0n && room < BigInt(value.bytes.length);
  if (tooShort) return response(ResponseId.GET, ERR_INVALID_PARAM, 40).bytes;
  // Cap the response, to save memory: the client reads only value_len bytes.
  const maxBytes = Math.max(VALUE_LIMIT, value.bytes.length);
  const shown = room > BigInt(maxBytes) ? maxBytes : Number(room);
  const answer = response(ResponseId.GET, OK, 40 + shown)
    .u64(24, value.bytes.length)
    .u8(32, value.type);
  if (shown > 0) answer.put(40, value.bytes);
  return answer.bytes;
}

function next(connection: CmapConnection, request: MessageView, client: Client): Uint8Array {
  const iterator = connection.iterators.get(request.u64(16));
  const size = RESPONSE_HEADER + KEY + 16;
  if (!iterator) return response(ResponseId.ITERATOR_NEXT, ERR_BAD_HANDLE, size).bytes;
  const key = iterator.ended ? undefined : connection.map.nextKey(iterator.prefix, iterator.last);
  const value = key === undefined ? undefined : shownValue(key, connection.map.get(key));
  if (key === undefined || !value) {
    iterator.ended = true;
    return response(ResponseId.ITERATOR_NEXT, ERR_NO_SECTIONS, size).bytes;
  }
  iterator.last = key;
  if (!mayRead(client, key)) return next(connection, request, client);
  return response(ResponseId.ITERATOR_NEXT, OK, size)
    .u8(24, key.length)
    .text(32, key, KEY_ROOM)
    .u64(288, value.bytes.length)
    .u8(296, value.type).bytes;
}

function untrack(connection: CmapConnection, request: MessageView): Uint8Array {
  const handle = request.u64(16);
  const found = connection.trackers.get(handle);
  if (!found) return response(ResponseId.TRACK_DELETE, ERR_BAD_HANDLE, 32).bytes;
  connection.map.untrack(found.tracker);
  connection.trackers.delete(handle);
  return response(ResponseId.TRACK_DELETE, OK, 32).u64(24, found.instance).bytes;
}

function notification({ event: kind, key, newValue, oldValue }: KeyChange, instance: bigint): Uint8Array {
  const newLength = newValue?.bytes.length ?? 0;
  const oldLength = oldValue?.bytes.length ?? 0;
  const message = event(ResponseId.NOTIFICATION, 336 + newLength + oldLength)
    .u64(24, instance)
    .u8(32, key.length)
    .text(40, key, KEY_ROOM)
    .u32(296, kind)
    .u8(304, newValue?.type ?? 0)
    .u8(312, oldValue?.type ?? 0)
    .u64(320, newLength)
    .u64(328, oldLength);
  if (newValue) message.put(336, newValue.bytes);
  if (oldValue) message.put(336 + newLength, oldValue.bytes);
  return message.bytes;
}
