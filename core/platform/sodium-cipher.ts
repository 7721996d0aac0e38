import { KEY_BYTES, TAG_BYTES, type Cipher, type KeyPair } from '../base/cipher.js';
import { sodium } from './sodium.js';

const NONCE_BYTES = 24;

/** The Cipher of libsodium. Each function throws as `sodium` does. */
export const sodiumCipher: Cipher = {
  hash(key, ...parts) {
    const digest = Buffer.alloc(KEY_BYTES);
    sodium().crypto_generichash_batch(digest, parts.map(buffer), ...(key === undefined ? [] : [buffer(key)]));
    return digest;
  },
  random(length) {
    const bytes = Buffer.alloc(length);
    sodium().randombytes_buf(bytes);
    return bytes;
  },
  keyPair(secret = sodiumCipher.random(KEY_BYTES)): KeyPair {
    const publicKey = Buffer.alloc(KEY_BYTES);
    sodium().crypto_scalarmult_base(publicKey, buffer(secret));
    return { secret, publicKey };
  },
  agree(secret, publicKey) {
    const shared = Buffer.alloc(KEY_BYTES);
    const library = sodium();
    try {
      library.crypto_scalarmult(shared, buffer(secret), buffer(publicKey));
    } catch {
      return undefined;
    }
    return shared;
  },
  encrypt(key, count, head, message) {
    const whole = Buffer.allocUnsafeSlow(head.length + message.length + TAG_BYTES);
    whole.set(head);
    sodium().crypto_aead_xchacha20poly1305_ietf_encrypt(
      whole.subarray(head.length),
      buffer(message),
      buffer(head),
      null,
      nonce(count),
      buffer(key),
    );
    return whole;
  },
  decrypt(key, count, encrypted, headBytes) {
    const length = encrypted.length - headBytes - TAG_BYTES;
    if (length < 0) return undefined;
    const message = Buffer.allocUnsafeSlow(length);
    const head = buffer(encrypted.subarray(0, headBytes));
    const body = buffer(encrypted.subarray(headBytes));
    const library = sodium();
    try {
      library.crypto_aead_xchacha20poly1305_ietf_decrypt(message, null, body, head, nonce(count), buffer(key));
    } catch {
      return undefined;
    }
    return message;
  },
};

function nonce(count: number): Buffer {
  const bytes = Buffer.alloc(NONCE_BYTES);
  bytes.writeBigUInt64LE(BigInt(count));
  return bytes;
}

/** The same memory as a Buffer, which libsodium's types require. */
function buffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
