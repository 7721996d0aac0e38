import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as ImportMetaResolve from 'import-meta-resolve';
import { attempt } from '../../base/errors.js';

/**
 * Matches an import, or a comment without any group, because "read from './host.json'" would name a file that differs between hosts.
 * A long line is minified code, in which "//" is rather part of a string.
 */
const IMPORT =
  /(?:^|\s)\/\/.{0,300}$|^[ \t]*\/\*[^]*?\*\/|(?:\bfrom|\bimport|\b(require))\s*\(?\s*['"]([^'"\s]+)['"]/gm;
/** A string can look like an import too, and any other file may be a secret or a device. */
const MODULE_FILE = /\.(?:[cm]?[jt]sx?|json|node|wasm)$/;
/** Chorale and the libraries that come with it differ between nodes while Chorale itself is upgraded. */
export const OWN_PACKAGES = ['chorale', 'protobufjs', 'inversify', 'reflect-metadata'];
/** By file: the hash of a native addon when it was last read. */
const addons = new Map<string, string>();

/** The hash of a module and of all that it imports by a constant name. It does not depend on where the files are installed. */
export async function fingerprintOf(entry: string): Promise<string> {
  const hash = createHash('sha256');
  const files = new Set([attempt(() => realpathSync(entry)) ?? entry]);
  for (const file of files) {
    // A string may name a file that does not exist.
    const bytes = await readFile(file).catch(() => undefined);
    if (bytes === undefined) continue;
    hash.update(file.endsWith('.node') ? addonHash(file, bytes) : hashOf(bytes));
    for (const { found } of importsOf(file, bytes)) files.add(found);
  }
  return hash.digest('hex');
}

/** The files that a module imports by a constant name, each with the package that this name begins with. */
export function* importsOf(file: string, bytes: Buffer): Generator<{ found: string; packageName: string | undefined }> {
  if (file.endsWith('.node') || file.endsWith('.json')) return;
  // Loaded here, because a daemon without a user's plugin would only start more slowly.
  const { resolve } = createRequire(import.meta.url)('import-meta-resolve') as typeof ImportMetaResolve;
  for (const [, isRequired, name] of bytes.toString().matchAll(IMPORT)) {
    if (name === undefined) continue;
    const packageName = /^(@[^/]+\/)?[^./#][^/]*/.exec(name)?.[0];
    if (isBuiltin(name) || OWN_PACKAGES.includes(packageName ?? '')) continue;
    const found = attempt(() =>
      isRequired ? createRequire(file).resolve(name) : fileURLToPath(resolve(name, pathToFileURL(file).href)),
    );
    if (found !== undefined && MODULE_FILE.test(found)) yield { found, packageName };
  }
}

/** A process never loads an addon again, so one that is loaded goes on running whatever its file has now. */
function addonHash(file: string, bytes: Uint8Array): string {
  if (!addons.has(file) || createRequire(file).cache[file] === undefined) addons.set(file, hashOf(bytes));
  return addons.get(file)!;
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
