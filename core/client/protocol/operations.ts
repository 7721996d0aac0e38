import { allocate, concat, lengthOf, u32At } from '../../base/bytes.js';
import { CAN_BATCH_AT } from './batches.js';
import { CsErrorCode } from '../../base/errors.js';
import { MAX_CLIENT_MESSAGE_BYTES, REQUEST_HEADER_BYTES, RESPONSE_HEADER_BYTES } from './client-message.js';
import { refuseAsync, refuseAsyncHooks, type Synchronous } from '../../base/synchronous.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';

/*
 * The messages between a client library and its engine, over libqb's framing:
 * - a request: header {id = the operation's}, u32 call, u32 for batches.ts, the body. No request has a response in libqb's sense, so a client
 * may have any number outstanding;
 * - a completion, event 0: header {id 0, error}, u32 call, u32 zero, the body or, for an error, its cause as text;
 * - a notice, event 1 and up: header {id = the notice's}, the body.
 *
 * A reply that exceeds one message is sent as consecutive notices `REPLY_PART`, and then a completion with an error. A library that
 * ignores those notices reports that error.
 *
 * Completions and notices arrive in the order in which the engine produced them.
 */

/** The codec of a message type, as `chorale proto` generates it. */
export interface Codec<T> {
  /** The message as bytes. */
  encode(message: T): Uint8Array;
  /** The result does not share memory with `bytes`. Throws an error named MalformedMessage. */
  decode(bytes: Uint8Array): T;
  /** Like `decode`, but byte fields of the result may share memory with `bytes`. */
  view?(bytes: Uint8Array): T;
  /** The output of `encode` as a list of parts, so that large fields need not be copied. */
  parts?(message: T): readonly Uint8Array[];
}

/** The encoded parts of a message. They are valid as long as the message is not modified. */
export function partsOf<T>(codec: Codec<T>, message: T): readonly Uint8Array[] {
  return codec.parts === undefined ? [codec.encode(message)] : codec.parts(message);
}

/** Decodes without copying; `bytes` must not change while the result is in use. Throws like `decode`. */
export function viewed<T>(codec: Codec<T>, bytes: Uint8Array): T {
  return codec.view === undefined ? codec.decode(bytes) : codec.view(bytes);
}

/** A message without fields. */
export type Nothing = Record<string, never>;
const noBytes = new Uint8Array(0);
export const Nothing: Codec<Nothing> = {
  encode: () => noBytes,
  decode: () => ({}),
};

/** Bytes as they are. */
export const Raw: Codec<Uint8Array> = {
  encode: (bytes) => bytes,
  decode: (bytes) => new Uint8Array(bytes),
  view: (bytes) => bytes,
};

/** A codec for JSON. It does not check the type: see an operation's `validate`. */
export function jsonCodec<T>(): Codec<T> {
  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  return {
    encode: (message) => encoder.encode(JSON.stringify(message)),
    decode: (bytes) => {
      try {
        return (bytes.length === 0 ? undefined : JSON.parse(decoder.decode(bytes))) as T;
      } catch (error) {
        throw new MalformedMessage((error as Error).message);
      }
    },
  };
}

/** An operation of a service: declared once, served by the engine, called by the client library. */
export interface Operation<Q, R> {
  /** Its request id: a whole number from 0 to 1022. */
  readonly id: number;
  /**
   * `ordered`: multicast, and executed by all nodes at the same position in the total order; it waits while the ring is full or the
   * services synchronize. `local`: executed at once, only by this node; it changes no replicated state.
   */
  readonly kind: 'ordered' | 'local';
  readonly request: Codec<Q>;
  readonly reply: Codec<R>;
  /**
   * For an ordered operation: no node executes it before all members have it, so a completed call survives the loss of any node.
   * Default: true. `false` has an effect only in an engine that does not require quorum.
   */
  readonly safe?: boolean;
  /** Byte fields of the request are not copied, so the handler must copy what it keeps. For operations with much data. */
  readonly inPlace?: boolean;
  /** For an ordered operation: only an engine can send it. A client's call fails with ERR_ACCESS. */
  readonly isCommand?: true;
  /** For an ordered operation: runs on the client's node before the request is multicast or logged, and throws to refuse it. */
  validate?(request: Q): Synchronous;
}

export type OrderedOptions = Pick<Operation<unknown, unknown>, 'safe' | 'inPlace'>;

/** Declares an operation that every node handles, in the same order. */
export function ordered<Q, R>(
  id: number,
  request: Codec<Q>,
  reply: Codec<R>,
  { safe, inPlace = false, validate }: OrderedOptions & Pick<Operation<Q, R>, 'validate'> = {},
): Operation<Q, R> & { readonly isOrdered?: true } {
  return {
    id,
    kind: 'ordered',
    request,
    reply,
    inPlace,
    ...(safe !== undefined && { safe }),
    ...(validate && { validate }),
  };
}

/** Declares an operation that only the client's node handles. It must not change the replicated state. */
export function local<Q, R>(
  id: number,
  request: Codec<Q>,
  reply: Codec<R>,
): Operation<Q, R> & { readonly isLocal?: true } {
  // `isLocal` and `isOrdered` exist only in the types, by which each `serve` method refuses the other kind.
  return { id, kind: 'local', request, reply };
}

/** Declares an ordered operation that no client may call. An engine sends it with its method `command`. */
export function command<Q>(id: number, request: Codec<Q>): Operation<Q, Nothing> & { readonly isOrdered?: true } {
  return { ...ordered(id, request, Nothing), isCommand: true };
}

/** A message from an engine to that of one node. It shares the ids of the service's operations. */
export interface DirectMessage<Q> {
  readonly id: number;
  readonly kind: 'direct';
  readonly request: Codec<Q>;
  /** Exists only in types, so that a message that lacks a field does not compile. */
  readonly requestType?: (message: Q) => Q;
}

/** Declares a message that an engine sends with `sendTo`, and handles with `serveDirect`. No client can send it. */
export function direct<Q>(id: number, request: Codec<Q>): DirectMessage<Q> {
  return { id, kind: 'direct', request };
}

/** @internal Throws if the handler of an operation, its `validate` or one of its codecs is async. */
export function refuseAsyncOperation(
  operation: Pick<Operation<unknown, unknown>, 'id' | 'request' | 'reply'>,
  handle: unknown,
): void {
  const suffix = ` of operation ${operation.id}`;
  refuseAsync(handle, `the handler${suffix}`);
  refuseAsyncHooks(operation, ['validate'], suffix);
  for (const codec of [operation.request, operation.reply])
    refuseAsyncHooks(codec, ['encode', 'decode', 'view', 'parts'], ` of a codec${suffix}`);
}

/** An unsolicited message from an engine to a client. */
export interface Notice<B> {
  /** From 1. */
  readonly id: number;
  readonly body: Codec<B>;
}

/** Declares an event that an engine sends to one client, with `notify`. */
export function notice<B>(id: number, body: Codec<B>): Notice<B> {
  return { id, body };
}

const COMPLETION = 0;
const CALL_BYTES = 8;

/** The longest body of a completion. */
export const MAX_REPLY_BYTES = MAX_CLIENT_MESSAGE_BYTES - RESPONSE_HEADER_BYTES - CALL_BYTES;
export const REPLY_PART = notice<Uint8Array>(2 ** 31 - 1, {
  encode: (bytes) => bytes,
  decode: (bytes) => bytes.slice(),
});

const FIRST_REQUEST_BYTES = 4096;
export const REQUEST_HEAD_BYTES = REQUEST_HEADER_BYTES + CALL_BYTES;

/** Encodes requests. Each result is valid until the next call. */
export class RequestWriter {
  private buffer = allocate(FIRST_REQUEST_BYTES);
  /** The view of the last request, which often has the length of the next. */
  private last = this.buffer.bytes;

  constructor(private readonly canBatch = false) {}

  encode<Q>(operation: Pick<Operation<Q, unknown>, 'id' | 'request'>, call: number, request: Q): Uint8Array {
    const parts = partsOf(operation.request, request);
    const length = lengthOf(parts, REQUEST_HEAD_BYTES);
    // No connection takes a longer request, so its buffer is not kept.
    const isKept = length <= MAX_CLIENT_MESSAGE_BYTES;
    if (isKept && length > this.buffer.bytes.length)
      this.buffer = allocate(Math.min(2 * length, MAX_CLIENT_MESSAGE_BYTES));
    const { bytes: message, data } = isKept ? this.buffer : allocate(length);
    data.setInt32(0, operation.id, true);
    data.setInt32(8, length, true);
    data.setUint32(REQUEST_HEADER_BYTES, call, true);
    data.setUint32(CAN_BATCH_AT, Number(this.canBatch), true);
    let at = REQUEST_HEAD_BYTES;
    for (const part of parts) {
      message.set(part, at);
      at += part.length;
    }
    if (!isKept) return message;
    if (this.last.length !== length) this.last = message.subarray(0, length);
    return this.last;
  }
}

/** The call number of a request whose libqb header has been validated. Throws MalformedMessage. */
export function callOf(request: MessageView): number {
  if (request.length < REQUEST_HEAD_BYTES) throw new MalformedMessage('a request without a call');
  return request.u32(REQUEST_HEADER_BYTES);
}

/** The body of a request that has a call, in place. */
export function requestBody(request: MessageView): Uint8Array {
  return request.subarray(REQUEST_HEAD_BYTES, request.length - REQUEST_HEAD_BYTES);
}

/** Encodes completions and notices. Each result is valid until the next call. */
export class EventWriter {
  private readonly completionHead = allocate(RESPONSE_HEADER_BYTES + CALL_BYTES);
  private readonly noticeHead = allocate(RESPONSE_HEADER_BYTES);

  /** For an error, a SaAisErrorT, `body` is its cause in UTF-8, or nothing. */
  completion(call: number, body: readonly Uint8Array[], error: number = CsErrorCode.OK): readonly Uint8Array[] {
    const { bytes, data } = this.completionHead;
    data.setInt32(8, lengthOf(body, bytes.length), true);
    data.setInt32(16, error, true);
    data.setUint32(RESPONSE_HEADER_BYTES, call, true);
    return body.length === 1 ? [bytes, body[0]!] : [bytes, ...body];
  }

  notice<B>(what: Notice<B>, body: B): readonly Uint8Array[] {
    const { bytes, data } = this.noticeHead;
    const parts = partsOf(what.body, body);
    data.setInt32(0, what.id, true);
    data.setInt32(8, lengthOf(parts, bytes.length), true);
    data.setInt32(16, CsErrorCode.OK, true);
    return [bytes, ...parts];
  }
}

/** A message from an engine: a completion or a notice. */
export type EngineMessage =
  | { readonly kind: 'completion'; readonly call: number; readonly error: number; readonly body: Uint8Array }
  | { readonly kind: 'notice'; readonly id: number; readonly body: Uint8Array };

/** Decodes the events of one connection, and joins the parts of long replies. */
export class EventReader {
  private readonly parts: Uint8Array[] = [];

  /** As `decodeEvent`. Returns undefined for a part. */
  read(message: Uint8Array, at = 0, end = message.length): EngineMessage | undefined {
    const event = decodeEvent(message, at, end);
    if (event.kind === 'notice')
      return event.id === REPLY_PART.id ? void this.parts.push(new Uint8Array(event.body)) : event;
    return this.parts.length === 0 ? event : { ...event, error: CsErrorCode.OK, body: concat(this.parts.splice(0)) };
  }
}

/** Decodes the event between `at` and `end`. The body is in place. Throws MalformedMessage. */
export function decodeEvent(message: Uint8Array, at = 0, end = message.length): EngineMessage {
  if (end - at < RESPONSE_HEADER_BYTES) throw new MalformedMessage('an event without a header');
  const id = u32At(message, at);
  const afterHeader = at + RESPONSE_HEADER_BYTES;
  if (id !== COMPLETION) return { kind: 'notice', id, body: message.subarray(afterHeader, end) };
  if (end < afterHeader + CALL_BYTES) throw new MalformedMessage('a completion without a call');
  const body = end === afterHeader + CALL_BYTES ? noBytes : message.subarray(afterHeader + CALL_BYTES, end);
  return { kind: 'completion', call: u32At(message, afterHeader), error: u32At(message, at + 16), body };
}
