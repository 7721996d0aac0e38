/** Compiles a script from V8's code cache, which is kept in a file beside it. */

import { dirname } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { attempt } from '../../base/errors.js';
import { heldPath } from '../../platform/held-files.js';

// An `import` of node:fs reads all its exports, which loads its streams and promises at every start.
const { accessSync, constants, readFileSync, renameSync, rmSync, statSync, writeFileSync } =
  process.getBuiltinModule('fs');

const CHECKSUM_BYTES = 4;

const cacheFileOf = (file: string): string => `${file}.cache`;

/** Builds of Node.js can share a V8 version, and yet crash on each other's cache. */
const nodeBuild = (): string => `${process.version} ${process.arch} ${statSync(heldPath(process.execPath)).size}`;

/** V8 checks its version and flags, but only the length of the source, and would run a damaged cache. */
const checksumOf = (source: Buffer, cache: Buffer): number => crc32(cache, crc32(source, crc32(nodeBuild())));

/**
 * Compiles from the source if the cache is missing, damaged, or from another source or build of Node.js.
 * @param renew is tried first in that case
 */
export function compileScript(file: string, renew?: () => Script): Script {
  const source = readFileSync(heldPath(file));
  const cachedData = attempt(() => readCache(heldPath(cacheFileOf(file)), source));
  const renewed = cachedData === undefined && renew !== undefined ? attempt(renew) : undefined;
  if (renewed !== undefined) return renewed;
  return new Script(source.toString(), { filename: file, ...(cachedData !== undefined && { cachedData }) });
}

function readCache(file: string, source: Buffer): Buffer | undefined {
  const bytes = readFileSync(file);
  const cache = bytes.subarray(CHECKSUM_BYTES);
  return bytes.readUInt32LE(0) === checksumOf(source, cache) ? cache : undefined;
}

/**
 * Compiles the script, and caches it for the running version of Node.js.
 * @param isEager caches all functions. A process that calls few of them compiles those faster than it reads all.
 */
export function writeCodeCache(file: string, isEager = true): Script {
  // Before the work of compiling.
  accessSync(dirname(file), constants.W_OK);
  const source = readFileSync(file);
  const { setFlagsFromString } = process.getBuiltinModule('v8');
  if (isEager) setFlagsFromString('--no-lazy');
  const script = new Script(source.toString(), { filename: file });
  // The cache records the flags, which must be those of its readers.
  setFlagsFromString('--lazy');
  const cache = script.createCachedData();
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(checksumOf(source, cache));
  const temporary = `${cacheFileOf(file)}.${process.pid}`;
  try {
    writeFileSync(temporary, Buffer.concat([checksum, cache]));
    renameSync(temporary, cacheFileOf(file));
  } finally {
    rmSync(temporary, { force: true });
  }
  return script;
}
