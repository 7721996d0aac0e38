import { CsErrorCode, attempt } from '../../base/errors.js';
import { MessageView } from '../../base/message-view.js';
import { response } from '../../client/protocol/packet.js';

/* The messages of confdb, which are Chorale's own. native/confdb/message.h has the same numbers. */

/** The requests of libconfdb, which names an object by its handle. */
export const HandleRequest = {
  OBJECT_CREATE: 0,
  OBJECT_DESTROY: 1,
  OBJECT_GET: 2,
  CURSOR_START: 3,
  CURSOR_NEXT: 4,
  CURSOR_DESTROY: 5,
  KEY_CREATE: 6,
  KEY_REPLACE: 7,
  KEY_DELETE: 8,
  KEY_GET: 9,
  KEY_ADJUST: 10,
  TRACK_START: 11,
  TRACK_STOP: 12,
  RELOAD: 13,
} as const;

/** The requests of `chorale/confdb`, which names an object by its prefix: its path and a dot, or nothing for the root. */
export const PathRequest = {
  EXISTS: 14,
  CHILDREN: 15,
  KEYS: 16,
  GET: 17,
  CREATE: 18,
  REPLACE: 19,
  DELETE: 20,
  ADJUST: 21,
  DESTROY: 22,
  TRACK: 23,
  UNTRACK: 24,
} as const;

export const Cursor = { FIND: 0, OBJECTS: 1, KEYS: 2 } as const;

/** The parts of a list of children or keys. A document's names are in the order of the file, and the others come in sorted pages. */
export const ListPart = { DOCUMENT: 0, FIRST_PAGE: 1, NEXT_PAGE: 2 } as const;
export const PAGE_NAMES = 500;

/** By event id. */
export const EVENT_KINDS = [
  'key created',
  'key replaced',
  'key deleted',
  'object created',
  'object destroyed',
  'reload started',
  'reload ended',
  'reload failed',
] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

export const ROOT_HANDLE = 0xffff_ffff_0000_0000n;

/** Requests, responses and events all have these fields. Names have one character for each byte. */
export interface Fields {
  readonly object: bigint;
  readonly parent: bigint;
  /** A value's type, a step, a depth, a Cursor or a ListPart. */
  readonly number: number;
  readonly name: string;
  readonly key: string;
  readonly value: Uint8Array;
}

/** The size of a message without its names and value. */
export const FIXED_BYTES = 56;
/** It bounds the depth of the tree too. */
export const MAX_PATH_LENGTH = 2048;

const bytesOf = (name: string): Uint8Array => Uint8Array.from(name, (char) => char.charCodeAt(0));
const charactersOf = (bytes: Uint8Array): string => Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');

export function writeFields(id: number, fields: Partial<Fields>, error: number = CsErrorCode.OK): Uint8Array {
  const { object = 0n, parent = 0n, number = 0, name = '', key = '', value = new Uint8Array(0) } = fields;
  const valueAt = FIXED_BYTES + name.length + key.length;
  return response(id, error, valueAt + value.length)
    .u64(24, object)
    .u64(32, parent)
    .u32s(40, [number, name.length, key.length, value.length])
    .put(FIXED_BYTES, bytesOf(name + key))
    .put(valueAt, value).bytes;
}

/** Throws MalformedMessage if the message is shorter than it announces. */
export function readFields(message: MessageView): Fields {
  const keyAt = FIXED_BYTES + message.u32(44);
  return {
    object: message.u64(24),
    parent: message.u64(32),
    number: message.i32(40),
    name: charactersOf(message.subarray(FIXED_BYTES, message.u32(44))),
    key: charactersOf(message.subarray(keyAt, message.u32(48))),
    value: message.copy(keyAt + message.u32(48), message.u32(52)),
  };
}

/** A request as a recording has it. The program that starts the daemon writes its environment to confdb, with this password. */
export function withoutLdapPassword(request: Uint8Array): Uint8Array {
  const fields = attempt(() => readFields(MessageView.over(request)));
  if (fields?.key !== 'COROSYNC_LDAP_BINDPWD') return request;
  const valueAt = FIXED_BYTES + fields.name.length + fields.key.length;
  return Uint8Array.from(request, (byte, at) => (at < valueAt || byte === 0 ? byte : '*'.charCodeAt(0)));
}

/** A name as a segment of a path: a dot, or a byte that cmap does not allow, becomes %XX. */
export function segmentOf(name: string): string {
  return name.replace(/[^\w\-/:]/g, (char) => `%${char.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

/** Later siblings of one name have segments such as `node[2]`. */
export function numbered(segment: string, position: number): string {
  return position === 1 ? segment : `${segment}[${position}]`;
}

export function nameOf(segment: string): string {
  const name = segment.replace(/\[\d+\]$/, '');
  return name.replace(/%([\da-f]{2})/g, (_all, digits: string) => String.fromCharCode(parseInt(digits, 16)));
}

/** Text as one character for each of its UTF-8 bytes. */
export function encodedName(text: string): string {
  return charactersOf(new TextEncoder().encode(text));
}

/** A segment's name as text. */
export function decodedName(segment: string): string {
  return new TextDecoder().decode(bytesOf(nameOf(segment)));
}
