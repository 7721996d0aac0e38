import type { Cipher } from '../../../base/cipher.js';

const encoder = new TextEncoder();

export function helloKey(cipher: Cipher, key: Uint8Array, satellite: Uint8Array): Uint8Array {
  return cipher.hash(key, encoder.encode('hello'), satellite);
}

/** `shared` is the secret from the key exchange. */
export function welcomeKey(
  cipher: Cipher,
  key: Uint8Array,
  { satellite, parent, shared }: Record<'satellite' | 'parent' | 'shared', Uint8Array>,
): Uint8Array {
  return cipher.hash(key, encoder.encode('welcome'), satellite, parent, shared);
}

/** The key for frames to the parent (`up`) or to the satellite (`down`). */
export function frameKey(cipher: Cipher, welcome: Uint8Array, direction: 'up' | 'down'): Uint8Array {
  return cipher.hash(welcome, encoder.encode(direction));
}
