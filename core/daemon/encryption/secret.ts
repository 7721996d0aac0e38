import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import type { KeySource } from '../../config/model.js';
import { sodium } from '../../platform/sodium.js';

const LEAST_BYTES = 128;
const MOST_BYTES = 4096;

/**
 * Reads the shared key into memory that is locked, and wiped after `use`. Throws an Error that says what to do if the key cannot be used.
 * A text has a zero byte at its end, as in Corosync; of a file the first 4096 bytes count.
 */
export function withSecret<Result>(source: KeySource, use: (key: Buffer) => Result): Result {
  const memory = sodium().sodium_malloc(MOST_BYTES);
  try {
    return use(readSecret(source, memory));
  } finally {
    sodium().sodium_memzero(memory);
  }
}

function readSecret(source: KeySource, key: Buffer): Buffer {
  const isFile = 'file' in source;
  const bytes = isFile ? readFile(source.file, key) : Math.min(key.write(source.text) + 1, MOST_BYTES);
  const what = isFile ? `the key file ${source.file}` : 'totem.key';
  if (bytes < LEAST_BYTES) {
    throw new Error(
      `${what} has ${bytes} bytes, and a key has ${LEAST_BYTES} or more: make one with "chorale keygen" and copy it to every node`,
    );
  }
  return key.subarray(0, bytes);
}

/** What tells two keys apart without being one. */
export function fingerprint(key: Buffer): string {
  const digest = Buffer.alloc(sodium().crypto_generichash_BYTES);
  sodium().crypto_generichash(digest, key);
  return digest.toString('hex');
}

/** The key of lease packets. It is derived, so that the lease thread never holds the ring's key. */
export function leaseKeyOf(key: Buffer): Uint8Array {
  const derived = Buffer.alloc(sodium().crypto_generichash_BYTES);
  sodium().crypto_generichash(derived, key, Buffer.from('chorale lease key, version 1'));
  return derived;
}

function readFile(file: string, into: Buffer): number {
  try {
    const fd = openSync(file, 'r');
    try {
      if (!fstatSync(fd).isFile()) throw new Error('it is no file');
      let length = 0;
      for (let read = 1; read > 0 && length < into.length; length += read) {
        read = readSync(fd, into, length, into.length - length, null);
      }
      return length;
    } finally {
      closeSync(fd);
    }
  } catch (error) {
    throw new Error(
      `the key file ${file} cannot be read: ${messageOf(error)}. Make it with "chorale keygen", copy it to every node, or name another in totem.keyfile`,
      { cause: error },
    );
  }
}
