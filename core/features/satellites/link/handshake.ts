import { KEY_BYTES, TAG_BYTES, type Cipher, type KeyPair } from '../../../base/cipher.js';
import { MessageView } from '../../../base/message-view.js';
import { PLACE_BYTES, readPlace, writePlace } from './entries.js';
import type { Place } from '../../../replication/order-log/place.js';
import type { ByteQueue } from './byte-queue.js';
import { frameKey, helloKey, welcomeKey } from './keys.js';
import { Writer } from '../../../base/writer.js';

/*
 * The handshake follows Noise's NNpsk0 pattern: each side proves that it has the satellite's key, and an ephemeral key exchange yields
 * the keys of the link.
 *
 * HELLO:   "CHS1", u32 node id, 32 bytes public key, u16 n, n encrypted bytes
 * WELCOME: 32 bytes public key, u16 n, n encrypted bytes
 */

const MAGIC = 'CHS1';
const HELLO_HEAD = 42;
const WELCOME_HEAD = 34;
/** Limit of a HELLO's encrypted body: 255 groups with names of 64 bytes. */
const MAX_HELLO_BYTES = 16_384;
const decoder = new TextDecoder();

/** The kind of parent that a satellite accepts. */
export const Wish = {
  QUORATE: 1,
  /** Used when no quorate parent is available. */
  ANY: 2,
} as const;
export type Wish = (typeof Wish)[keyof typeof Wish];

/** A parent's reply to an authenticated satellite. */
export const Answer = {
  RESUMED: 0,
  FRESH: 1,
  UNKNOWN_PLACE: 2,
  FULL: 3,
  NOT_QUORATE: 4,
  IN_USE: 5,
  REFUSED: 6,
  VERSION: 7,
} as const;
export type Answer = (typeof Answer)[keyof typeof Answer];

export function isTaken(answer: Answer): boolean {
  return answer === Answer.RESUMED || answer === Answer.FRESH;
}

/** Identifies a satellite. `run` is the start time of its daemon in seconds, and `link` counts the links of that run. */
export interface Hello {
  readonly run: number;
  readonly link: number;
  readonly wish: Wish;
  readonly name: string;
  /** The satellite's last position in the total order. */
  readonly place: Place;
  /** The satellite's programs are in groups, so it must resume after `place`. */
  readonly resumes: boolean;
}

/** A ring node that accepts satellites. */
export interface ParentInfo {
  readonly nodeId: number;
  /** The number of its satellites. */
  readonly satellites: number;
  /** `address:port`. */
  readonly address: string;
}

export interface Welcome {
  readonly answer: Answer;
  readonly parent: number;
  /** All parents of the cluster, including this one. */
  readonly parents: readonly ParentInfo[];
}

export interface LinkKeys {
  readonly up: Uint8Array;
  readonly down: Uint8Array;
}

export function encryptHello(cipher: Cipher, key: Uint8Array, own: KeyPair, nodeId: number, hello: Hello): Uint8Array {
  const body = new Writer().u32(hello.run).u32(hello.link).u8(hello.wish).text(hello.name);
  writePlace(body, hello.place);
  body.u16(Number(hello.resumes));
  const head = new Writer().put(new TextEncoder().encode(MAGIC)).u32(nodeId).put(own.publicKey);
  head.u16(body.length + TAG_BYTES);
  return cipher.encrypt(helloKey(cipher, key, own.publicKey), 0, head.bytes, body.bytes);
}

/** A HELLO whose sender is not authenticated yet. */
export interface EncryptedHello {
  readonly nodeId: number;
  readonly publicKey: Uint8Array;
  readonly bytes: Uint8Array;
}

/** Takes the HELLO from the head of the queue. Returns undefined if it is incomplete, or the reason why it is invalid. */
export function takeHello(queue: ByteQueue): EncryptedHello | string | undefined {
  const magic = queue.peek(Math.min(queue.length, MAGIC.length))!;
  if (!MAGIC.startsWith(decoder.decode(magic))) return 'it uses another protocol';
  const head = queue.peek(HELLO_HEAD);
  if (head === undefined) return undefined;
  const view = MessageView.over(head);
  const length = view.u16(40);
  if (length > MAX_HELLO_BYTES) return `its handshake has the invalid length ${length}`;
  const bytes = queue.take(HELLO_HEAD + length);
  return bytes && { nodeId: view.u32(4), publicKey: bytes.subarray(8, 8 + KEY_BYTES), bytes };
}

/** Returns undefined if the sender lacks the satellite's key. Throws MalformedMessage if an authentic HELLO is malformed. */
export function decryptHello(cipher: Cipher, key: Uint8Array, { publicKey, bytes }: EncryptedHello): Hello | undefined {
  const body = cipher.decrypt(helloKey(cipher, key, publicKey), 0, bytes, HELLO_HEAD);
  if (body === undefined) return undefined;
  const view = MessageView.over(body);
  const length = view.u8(9);
  const name = decoder.decode(view.subarray(10, length));
  return {
    run: view.u32(0),
    link: view.u32(4),
    wish: view.u8(8) as Wish,
    name,
    place: readPlace(view, 10 + length),
    resumes: view.u16(10 + length + PLACE_BYTES) !== 0,
  };
}

/** Returns the WELCOME and the keys of the link, or undefined if the satellite's public key is invalid. */
export function encryptWelcome(
  cipher: Cipher,
  key: Uint8Array,
  { publicKey }: EncryptedHello,
  { answer, parent, parents }: Welcome,
): { readonly bytes: Uint8Array; readonly keys: LinkKeys } | undefined {
  const own = cipher.keyPair();
  const shared = cipher.agree(own.secret, publicKey);
  if (shared === undefined) return undefined;
  const body = new Writer().u8(answer).u32(parent).u16(parents.length);
  for (const { nodeId, satellites, address } of parents)
    body.u32(nodeId).u16(Math.min(satellites, 0xffff)).text(address);
  const head = new Writer().put(own.publicKey).u16(body.length + TAG_BYTES);
  const welcome = welcomeKey(cipher, key, { satellite: publicKey, parent: own.publicKey, shared });
  return { bytes: cipher.encrypt(welcome, 0, head.bytes, body.bytes), keys: keysOf(cipher, welcome) };
}

/** Takes the WELCOME from the head of the queue. Returns undefined if it is incomplete. Throws MalformedMessage if it is malformed. */
export function takeWelcome(
  cipher: Cipher,
  key: Uint8Array,
  own: KeyPair,
  queue: ByteQueue,
): { readonly welcome: Welcome; readonly keys: LinkKeys } | 'forged' | undefined {
  const head = queue.peek(WELCOME_HEAD);
  if (head === undefined) return undefined;
  const bytes = queue.take(WELCOME_HEAD + MessageView.over(head).u16(32));
  if (bytes === undefined) return undefined;
  const publicKey = bytes.subarray(0, KEY_BYTES);
  const shared = cipher.agree(own.secret, publicKey);
  if (shared === undefined) return 'forged';
  const secret = welcomeKey(cipher, key, { satellite: own.publicKey, parent: publicKey, shared });
  const body = cipher.decrypt(secret, 0, bytes, WELCOME_HEAD);
  if (body === undefined) return 'forged';
  return { welcome: readWelcome(MessageView.over(body)), keys: keysOf(cipher, secret) };
}

function readWelcome(view: MessageView): Welcome {
  const parents: ParentInfo[] = [];
  let at = 7;
  for (let left = view.u16(5); left > 0; left--) {
    const length = view.u8(at + 6);
    const address = decoder.decode(view.subarray(at + 7, length));
    parents.push({ nodeId: view.u32(at), satellites: view.u16(at + 4), address });
    at += 7 + length;
  }
  return { answer: view.u8(0) as Answer, parent: view.u32(1), parents };
}

function keysOf(cipher: Cipher, welcome: Uint8Array): LinkKeys {
  return { up: frameKey(cipher, welcome, 'up'), down: frameKey(cipher, welcome, 'down') };
}
