import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { resolve } from 'import-meta-resolve';
import { attempt } from '../../base/errors.js';

const IMPORT = /(?:\bfrom|\bimport|\b(require))\s*\(?\s*['"]([^'"\s]+)['"]/g;
/** Chorale and the libraries that come with it differ between nodes while Chorale itself is upgraded. */
const OF_CHORALE = /^(?:chorale|protobufjs|inversify|reflect-metadata)(?:\/|$)/;

/** The hash of a module and of all that it imports by a constant name. It does not depend on where the files are installed. */
export async function fingerprintOf(entry: string): Promise<string> {
  const hash = createHash('sha256');
  const files = new Set([entry]);
  for (const file of files) {
    // A comment may name a file that does not exist.
    const bytes = await readFile(file).catch(() => undefined);
    if (bytes === undefined) continue;
    hash.update(`${bytes.length}\n`).update(bytes);
    if (file.endsWith('.node') || file.endsWith('.json')) continue;
    for (const [, isRequired, name] of bytes.toString().matchAll(IMPORT)) {
      if (isBuiltin(name!) || OF_CHORALE.test(name!)) continue;
      const found = attempt(() =>
        isRequired ? createRequire(file).resolve(name!) : fileURLToPath(resolve(name!, pathToFileURL(file).href)),
      );
      if (found !== undefined) files.add(found);
    }
  }
  return hash.digest('hex');
}
