import { u32Bytes } from '../../base/bytes.js';
import type { Cipher } from '../../base/cipher.js';

const encoder = new TextEncoder();

/** Derives the master key from the contents of the key file. All satellite keys are derived from it. */
export function masterKey(cipher: Cipher, file: Uint8Array): Uint8Array {
  return cipher.hash(undefined, file);
}

/** The key of one satellite. Its holder cannot impersonate another satellite, or the parent of another satellite. */
export function satelliteKey(cipher: Cipher, master: Uint8Array, nodeId: number): Uint8Array {
  return cipher.hash(master, encoder.encode('chorale satellite 1'), u32Bytes(nodeId));
}

export function helloKey(cipher: Cipher, key: Uint8Array, satellite: Uint8Array): Uint8Array {
  return cipher.hash(key, encoder.encode('hello'), satellite);
}

/** `shared` is the secret from the key exchange. */
export function welcomeKey(
  cipher: Cipher,
  key: Uint8Array,
  {
    satellite,
    parent,
    shared,
  }: { readonly satellite: Uint8Array; readonly parent: Uint8Array; readonly shared: Uint8Array },
): Uint8Array {
  return cipher.hash(key, encoder.encode('welcome'), satellite, parent, shared);
}

/** The key for frames to the parent (`up`) or to the satellite (`down`). */
export function frameKey(cipher: Cipher, welcome: Uint8Array, direction: 'up' | 'down'): Uint8Array {
  return cipher.hash(welcome, encoder.encode(direction));
}
