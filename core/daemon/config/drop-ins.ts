import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Section } from './directive-tree.js';
import type { Report } from './errors.js';
import { withoutTrailingComments } from './openais/comments.js';
import { parseCorosyncConf } from './parser.js';
import { readConfigFile, warnOfEncoding } from '../../platform/text/read-file.js';

/** Parses every regular file of `uidgid.d` or `service.d` in `parent`. The directory may be absent. */
export async function readDropIns(parent: string, key: 'uidgid' | 'service', report: Report): Promise<Section[]> {
  const directory = join(parent, `${key}.d`);
  const skip = (file: string) => (error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') report.warn({ origin: { file, line: 0 }, key }, `is skipped: ${error.message}`);
    return undefined;
  };
  const names = (await readdir(directory).catch(skip(directory))) ?? [];
  const found: Section[] = [];
  for (const name of names.sort()) {
    const path = join(directory, name);
    if (!(await stat(path).catch(skip(path)))?.isFile()) continue;
    const read = await readConfigFile(path).catch(skip(path));
    if (read === undefined) continue;
    warnOfEncoding(read, path, report);
    // Only the files of openais and Corosync 1 have a service.d.
    const bytes = key === 'service' ? withoutTrailingComments(read.bytes) : read.bytes;
    found.push(parseCorosyncConf(bytes, path, report));
  }
  return found;
}
