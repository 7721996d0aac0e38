import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import { isOwnCipher } from '../config/encryption.js';
import type { KeySource } from '../config/model.js';
import { sodium } from '../../platform/sodium.js';
import { sodiumCipher } from '../../platform/sodium-cipher.js';
import type { KeyId } from '../../services/cfg/key-store.js';

const MIN_BYTES = 128;
export const MAX_KEY_BYTES = 4096;
/** Ends an inline key of Chorale's own ciphers. With Corosync's ciphers it ends with a zero, as in Corosync. */
const OWN_TERMINATOR = 0xdb;
const KEY_ID_BYTES = 8;

/**
 * Reads the shared key into locked memory that is wiped after `use`. Throws an Error with the remedy if
 * the key is unusable. Only the first 4096 bytes of a file count.
 */
export function withSecret<Result>(source: KeySource, cipher: string, use: (key: Buffer) => Result): Result {
  const memory = sodium().sodium_malloc(MAX_KEY_BYTES);
  try {
    memory.fill(0);
    const key = readSecret(source, memory);
    if ('text' in source && key.at(-1) === 0 && isOwnCipher(cipher)) key[key.length - 1] = OWN_TERMINATOR;
    return use(key);
  } finally {
    memory.fill(0);
  }
}

/** A key file is missing, unreadable or too short. */
export class KeyFileError extends Error {}

function readSecret(source: KeySource, key: Buffer): Buffer {
  if ('bytes' in source) return key.subarray(0, Buffer.from(source.bytes).copy(key));
  const isFile = 'file' in source;
  const bytes = isFile ? readFile(source.file, key) : Math.min(key.write(source.text) + 1, MAX_KEY_BYTES);
  const what = isFile ? `the key file ${source.file}` : 'totem.key';
  if (bytes < MIN_BYTES) {
    throw new (isFile ? KeyFileError : Error)(
      `${what} has ${bytes} bytes, but a key needs at least ${MIN_BYTES}: create one with "chorale keygen" and copy it to every node`,
    );
  }
  return key.subarray(0, bytes);
}

export function keyIdOf(cipher: string, hash: string, key: Buffer): KeyId {
  const digest = sodiumCipher.hash(Buffer.from(`chorale key id ${cipher}/${hash}`), key);
  return Buffer.from(digest).toString('hex', 0, KEY_ID_BYTES);
}

/** The key of lease packets. It is derived, so that the lease thread never holds the ring's key. */
export function leaseKeyOf(key: Buffer): Uint8Array {
  return sodiumCipher.hash(Buffer.from('chorale lease key, version 1'), key);
}

function readFile(file: string, into: Buffer): number {
  try {
    const fd = openSync(file, 'r');
    try {
      if (!fstatSync(fd).isFile()) throw new Error('it is not a regular file');
      let length = 0;
      for (let read = 1; read > 0 && length < into.length; length += read) {
        read = readSync(fd, into, length, into.length - length, null);
      }
      return length;
    } finally {
      closeSync(fd);
    }
  } catch (error) {
    throw new KeyFileError(
      `the key file ${file} cannot be read: ${messageOf(error)}. Create it with "chorale keygen" and copy it to every node, or set totem.keyfile to another file`,
      { cause: error },
    );
  }
}
