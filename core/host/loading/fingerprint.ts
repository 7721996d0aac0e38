import { createHash } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as ImportMetaResolve from 'import-meta-resolve';
import { attempt } from '../../base/errors.js';
import { importNamesOf } from './import-names.js';

/** A function of the plugin's own may be called `require`, and any other file may be a secret or a device. */
const MODULE_FILE = /\.(?:[cm]?[jt]sx?|json|node|wasm)$/;
/** Chorale and the libraries that come with it differ between nodes while Chorale itself is upgraded. */
export const OWN_PACKAGES = ['chorale', 'protobufjs', 'inversify', 'reflect-metadata'];
/** By file: the hash of a native addon when it was last read. */
const addons = new Map<string, string>();

interface Imported {
  readonly found: string;
  readonly packageName: string | undefined;
}

/** The hash of a module and of all that it imports by a constant name. It does not depend on where the files are installed. */
export async function fingerprintOf(entry: string): Promise<string> {
  const hash = createHash('sha256');
  const files = new Set([attempt(() => realpathSync(entry)) ?? entry]);
  for (const file of files) {
    // An optional import may name a file that does not exist.
    const bytes = await readFile(file).catch(() => undefined);
    if (bytes === undefined) continue;
    hash.update(file.endsWith('.node') ? addonHash(file, bytes) : hashOf(bytes));
    for (const { found } of await importsOf(file, bytes)) files.add(found);
  }
  return hash.digest('hex');
}

/** The files that a module imports by a constant name, each with the package that this name begins with. */
export async function importsOf(file: string, bytes: Buffer): Promise<Imported[]> {
  if (/\.(?:node|json|wasm)$/.test(file)) return [];
  // Loaded here, because a daemon without a user's plugin would only start more slowly.
  const { resolve } = createRequire(import.meta.url)('import-meta-resolve') as typeof ImportMetaResolve;
  const imported: Imported[] = [];
  for (const { name, isRequired } of await importNamesOf(bytes.toString())) {
    const packageName = /^(@[^/]+\/)?[^./#][^/]*/.exec(name)?.[0];
    if (isBuiltin(name) || OWN_PACKAGES.includes(packageName ?? '')) continue;
    const found = attempt(() =>
      isRequired ? createRequire(file).resolve(name) : fileURLToPath(resolve(name, pathToFileURL(file).href)),
    );
    if (found !== undefined && MODULE_FILE.test(found)) imported.push({ found: sourceOf(found), packageName });
  }
  return imported;
}

/** TypeScript names an imported file by the extension of its output, and a loader such as tsx finds the source. */
function sourceOf(file: string): string {
  return existsSync(file) ? file : file.replace(/(?<=\.[cm]?)js$/, 'ts');
}

/** A process never loads an addon again, so one that is loaded goes on running whatever its file has now. */
function addonHash(file: string, bytes: Uint8Array): string {
  if (!addons.has(file) || createRequire(file).cache[file] === undefined) addons.set(file, hashOf(bytes));
  return addons.get(file)!;
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
