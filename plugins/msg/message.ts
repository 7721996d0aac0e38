import {
  SaError,
  attempt,
  byteView,
  checkFlags,
  invalid,
  isTime,
  nameBytes,
  toBytes,
  toWritableBytes,
  type Bytes,
  type SaName,
  type SaTime,
} from 'chorale/sdk/library';
import type { Attributes, Content, MessageRecord } from './messages.proto.js';
import { CreationFlags, MAX_MESSAGE_BYTES, MessagePriority, PRIORITIES } from './protocol.js';

/** SaMsgMessageT, as passed by a sender. */
export interface MsgMessage {
  /** Application-defined, 32 bits. Defaults to 0, as does `version`. */
  readonly type?: number;
  readonly version?: number;
  /** From 0 (highest) to 3 (lowest, the default). */
  readonly priority?: number;
  readonly senderName?: SaName | null;
  /** Omit for a message without data. The buffer may be reused once the call has completed. */
  readonly data?: Uint8Array | null;
}

/** The input of the send calls: a message whose data is a string or any binary view. */
export interface MsgMessageInput extends Omit<MsgMessage, 'data'> {
  readonly data?: Bytes | null;
}

/** SaMsgMessageT, as returned to a receiver. */
export interface ReceivedMessage {
  readonly type: number;
  readonly version: number;
  readonly priority: number;
  /** Empty if the sender gave none. */
  readonly senderName: SaName;
  readonly data: Uint8Array;
}

/**
 * A caller-supplied receive buffer, whose capacity is the length of `data`. `size` is set to the bytes written or, with ERR_NO_SPACE,
 * to the bytes required.
 */
export interface MessageBuffer {
  readonly data?: Uint8Array;
  size: number;
}

/** SaMsgQueueCreationAttributesT. */
export interface QueueCreationAttributes {
  /** CreationFlags. */
  readonly creationFlags: number;
  /** The capacity in bytes for each priority. */
  readonly size: readonly number[];
  /** The time for which the queue is retained after it is closed, unless it is PERSISTENT. */
  readonly retentionTime: SaTime;
}

/** Validates and converts an outgoing message. Throws ERR_INVALID_PARAM, ERR_TOO_BIG. */
export function contentOf(message: MsgMessageInput | null | undefined): Content {
  if (typeof message !== 'object' || message === null || Array.isArray(message) || byteView(message) !== undefined) {
    throw invalid('a message is an object such as { data }');
  }
  const { type = 0, version = 0, priority = MessagePriority.LOWEST, senderName, data } = message;
  if (!isUint32(type) || !isUint32(version))
    throw invalid('type and version of a message must be unsigned 32-bit integers');
  if (!Number.isInteger(priority) || priority < 0 || priority >= PRIORITIES) {
    throw invalid(`${String(priority)} is not a priority: 0 is the highest, 3 the lowest`);
  }
  const bytes = toBytes(data ?? new Uint8Array(0), 'the data of a message', SaError);
  if (bytes.length > MAX_MESSAGE_BYTES) {
    throw new SaError('ERR_TOO_BIG', `the message has ${bytes.length} bytes; the maximum is ${MAX_MESSAGE_BYTES}`);
  }
  const name = senderName === undefined || senderName === null ? new Uint8Array(0) : nameBytes(senderName);
  return { type, version, priority, senderName: name, data: bytes };
}

/** Converts a received message, and copies its data to `buffer` if given. The caller has checked the capacity. */
export function messageOf(content: Content, buffer: MessageBuffer | null | undefined): ReceivedMessage {
  const { type, version, priority, senderName, data } = content;
  if (buffer) buffer.size = data.length;
  const target = byteView(buffer?.data);
  target?.set(data);
  const written = target?.subarray(0, data.length) ?? data;
  return { type, version, priority, senderName: nameOf(senderName), data: written };
}

/** Throws ERR_INVALID_PARAM. */
export function capacityOf(buffer: MessageBuffer | null | undefined): { capacity?: number } {
  const data = buffer?.data;
  if (data === undefined) return {};
  return { capacity: toWritableBytes(data, 'the data of a buffer', SaError).length };
}

/** Returns ERR_NO_SPACE, and stores the required size in the buffer. */
export function tooSmall(buffer: MessageBuffer | null | undefined, needed: number): SaError {
  if (buffer) buffer.size = needed;
  return new SaError('ERR_NO_SPACE', `the message has ${needed} bytes; pass a buffer of that size, or none`);
}

/** Throws ERR_INVALID_PARAM; ERR_BAD_FLAGS for unknown creation flags. */
export function attributesOf(attributes: QueueCreationAttributes): Attributes {
  const { creationFlags, size, retentionTime } = attributes;
  const isSize = (bytes: unknown): boolean => Number.isSafeInteger(bytes) && (bytes as number) >= 0;
  if (!Array.isArray(size) || size.length !== PRIORITIES || !size.every(isSize)) {
    throw invalid('specify a size in bytes for each of the four priorities');
  }
  checkRetention(retentionTime);
  checkFlags(creationFlags, CreationFlags.PERSISTENT);
  return { flags: creationFlags, size: [...size], retention: retentionTime };
}

/** Throws ERR_INVALID_PARAM. */
export function checkRetention(time: SaTime): void {
  if (!isTime(time) || time < 0n) throw invalid('the retention time must be a non-negative bigint, in nanoseconds');
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes a name as a string, or returns its bytes if it is not valid UTF-8. */
export function nameOf(bytes: Uint8Array): SaName {
  if (bytes.length === 0) return '';
  return attempt(() => decoder.decode(bytes)) ?? Uint8Array.from(bytes);
}

/** A dequeued message with its metadata. */
export type Taken = MessageRecord & { readonly content: Content };

function isUint32(value: unknown): boolean {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) < 2 ** 32;
}
