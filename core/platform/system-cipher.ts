import type { Cipher } from '../base/cipher.js';
import { nodeCipher } from './node-cipher.js';
import { sodiumCipher } from './sodium-cipher.js';
import { sodium } from './sodium.js';

/** libsodium's Cipher, which is faster, or that of node:crypto where libsodium does not load. */
export function systemCipher(): Cipher {
  return sodium() === undefined ? nodeCipher : sodiumCipher;
}
