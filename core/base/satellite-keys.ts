import { u32Bytes } from './bytes.js';
import type { Cipher } from './cipher.js';

/** Derives the master key from the contents of the key file. All satellite keys are derived from it. */
export function masterKey(cipher: Cipher, file: Uint8Array): Uint8Array {
  return cipher.hash(undefined, file);
}

/** The key of one satellite. Its holder cannot impersonate another satellite, or the parent of another satellite. */
export function satelliteKey(cipher: Cipher, master: Uint8Array, nodeId: number): Uint8Array {
  return cipher.hash(master, new TextEncoder().encode('chorale satellite 1'), u32Bytes(nodeId));
}
