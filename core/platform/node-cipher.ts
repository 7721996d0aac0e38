import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  randomBytes,
  type KeyObject,
} from 'node:crypto';
import type * as Blake2 from '@noble/hashes/blake2.js';
import { attempt } from '../base/errors.js';
import { concat } from '../base/bytes.js';
import { KEY_BYTES, TAG_BYTES, type Cipher } from '../base/cipher.js';
import { requireInPackage } from './package-folder.js';

/** The DER prefixes of raw X25519 keys (RFC 8410). */
const PRIVATE_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');
const PUBLIC_PREFIX = Buffer.from('302a300506032b656e032100', 'hex');

const CHACHA_CONSTANTS = Buffer.from('expand 32-byte k');
const ZERO_BLOCK = Buffer.alloc(64);
/** The count is in the first 16 bytes of the extended nonce, which select the subkey. The rest is zero. */
const INNER_NONCE = Buffer.alloc(12);
const AEAD_OPTIONS = { authTagLength: TAG_BYTES };

/** node:crypto has only BLAKE2b-512, without a key. Most nodes never load this library. */
let blake2: typeof Blake2 | undefined;

/** The Cipher of node:crypto. It computes the same bytes as libsodium's. */
export const nodeCipher: Cipher = {
  hash(key, ...parts) {
    blake2 ??= requireInPackage('@noble/hashes/blake2.js') as typeof Blake2;
    const hash = blake2.blake2b.create({ dkLen: KEY_BYTES, ...(key && { key }) });
    for (const part of parts) hash.update(part);
    return Buffer.from(hash.digest().buffer);
  },
  random: (length) => randomBytes(length),
  keyPair(secret = randomBytes(KEY_BYTES)) {
    const der = createPublicKey(privateKeyOf(secret)).export({ format: 'der', type: 'spki' });
    return { secret, publicKey: joined(der.subarray(PUBLIC_PREFIX.length)) };
  },
  agree(secret, peer) {
    if (peer.length !== KEY_BYTES) return undefined;
    const der = { key: joined(PUBLIC_PREFIX, peer), format: 'der', type: 'spki' } as const;
    return attempt(() => diffieHellman({ privateKey: privateKeyOf(secret), publicKey: createPublicKey(der) }));
  },
  encrypt(key, count, head, message) {
    const cipher = createCipheriv('chacha20-poly1305', subkey(key, count), INNER_NONCE, AEAD_OPTIONS);
    cipher.setAAD(head, { plaintextLength: message.length });
    return joined(head, cipher.update(message), cipher.final(), cipher.getAuthTag());
  },
  decrypt(key, count, encrypted, headBytes) {
    const plaintextLength = encrypted.length - headBytes - TAG_BYTES;
    if (plaintextLength < 0) return undefined;
    const decipher = createDecipheriv('chacha20-poly1305', subkey(key, count), INNER_NONCE, AEAD_OPTIONS);
    decipher.setAuthTag(encrypted.subarray(-TAG_BYTES));
    decipher.setAAD(encrypted.subarray(0, headBytes), { plaintextLength });
    return attempt(() => joined(decipher.update(encrypted.subarray(headBytes, -TAG_BYTES)), decipher.final()));
  },
};

function privateKeyOf(secret: Uint8Array): KeyObject {
  return createPrivateKey({ key: joined(PRIVATE_PREFIX, secret), format: 'der', type: 'pkcs8' });
}

/** HChaCha20: the first and last rows of a ChaCha20 block, without the final addition of the input. */
function subkey(key: Uint8Array, count: number): Buffer {
  const nonce = Buffer.alloc(16);
  nonce.writeBigUInt64LE(BigInt(count));
  const block = createCipheriv('chacha20', key, nonce).update(ZERO_BLOCK);
  const rows = Buffer.alloc(KEY_BYTES);
  for (let at = 0; at < 16; at += 4) {
    rows.writeInt32LE((block.readInt32LE(at) - CHACHA_CONSTANTS.readInt32LE(at)) | 0, at);
    rows.writeInt32LE((block.readInt32LE(48 + at) - nonce.readInt32LE(at)) | 0, 16 + at);
  }
  return rows;
}

/** Unlike `Buffer.concat`, this shares no memory with other buffers, so that a thread can pass the result on. */
function joined(...parts: readonly Uint8Array[]): Buffer {
  return Buffer.from(concat(parts).buffer);
}
