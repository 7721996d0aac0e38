import { concat } from '../../../base/bytes.js';
import type { Cipher } from '../../../base/cipher.js';
import { attempt } from '../../../base/errors.js';
import { Announcement, type RingIdentity } from './announcement.proto.js';

/** "CHRA" and the version. */
const HEADER = Uint8Array.of(0x43, 0x48, 0x52, 0x41, 1);
const MAC_BYTES = 16;
/** Longer datagrams are not parsed. */
const MAX_BYTES = 4096;

export type Heard = Announcement & { readonly ring: RingIdentity };

export interface ReceivedAnnouncement {
  readonly announcement: Heard;
  /** If false, anybody may have written the announcement. */
  readonly isAuthentic: boolean;
}

/** The header, the announcement, and a keyed BLAKE2b of both. */
export function writeDatagram(cipher: Cipher, key: Uint8Array, announcement: Announcement): Uint8Array {
  const body = Announcement.encode(announcement);
  return concat([HEADER, body, cipher.hash(key, HEADER, body).subarray(0, MAC_BYTES)]);
}

/** Undefined for a datagram of another protocol or version, or a malformed one. */
export function readDatagram(
  cipher: Cipher,
  keys: readonly Uint8Array[],
  bytes: Uint8Array,
): ReceivedAnnouncement | undefined {
  if (bytes.length < HEADER.length + MAC_BYTES || bytes.length > MAX_BYTES) return undefined;
  if (HEADER.some((byte, at) => bytes[at] !== byte)) return undefined;
  const [signed, mac] = [bytes.subarray(0, -MAC_BYTES), bytes.subarray(-MAC_BYTES)];
  const isAuthentic = keys.some((key) => startsWith(cipher.hash(key, signed), mac));
  const announcement = attempt(() => Announcement.decode(signed.subarray(HEADER.length)));
  return announcement?.ring && ({ announcement, isAuthentic } as ReceivedAnnouncement);
}

/** Takes the same time wherever the bytes differ. */
function startsWith(digest: Uint8Array, mac: Uint8Array): boolean {
  return mac.reduce((difference, byte, at) => difference | (byte ^ digest[at]!), 0) === 0;
}
