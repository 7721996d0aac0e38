import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buildConfig } from './build.js';
import { collect, collectUidGid } from './collect.js';
import { encryptionOf } from './encryption.js';
import type { Encryption } from './encryption.js';
import { Report } from './errors.js';
import type { Place } from './errors.js';
import { thisHost } from './host.js';
import { parseCorosyncConf } from './parser.js';
import { sourceOf } from './sources/choose.js';
import { sectionsOf } from './sources/sections.js';
import { readTextFile, warnOfEncoding } from './text/read-file.js';
import type { NamedId } from './collect.js';
import type { Environment } from './environment.js';
import type { ClusterConfig, TransportName } from './model.js';
import type { ConfigSource } from './sources/source.js';

/** A configuration and its warnings. */
export interface LoadedConfig {
  readonly config: ClusterConfig;
  readonly warnings: readonly string[];
  readonly warningPlaces?: ReadonlyMap<string, Place>;
}

/**
 * Loads a configuration, and the files in `uidgid.d` next to it.
 * @param name a file or another source; see sources/choose.ts
 * @throws ConfigError with every problem found, and the exit code for the process
 */
export async function loadConfig(
  name: string | ConfigSource,
  environment: Environment = thisHost(),
): Promise<LoadedConfig> {
  const source = typeof name === 'string' ? sourceOf(name, environment) : name;
  const report = new Report();
  const collected = collect(await sectionsOf(await source.read(report), environment, report), report);
  const { directory } = source;
  const further = directory === undefined ? [] : await readUidGidDirectory(join(directory, 'uidgid.d'), report);
  const namedIds = [...collected.namedIds, ...further];
  const config = await buildConfig({ ...collected, namedIds }, source.name, environment, report);
  return { config, warnings: report.firstWarnings, warningPlaces: report.warningPlaces };
}

/**
 * Reads only the current encryption settings. It resolves no names, because DNS could delay this node while the others already rotate
 * their keys.
 * @throws ConfigError
 */
export async function loadEncryption(name: string, transport: TransportName): Promise<Encryption> {
  const report = new Report();
  const environment = thisHost();
  const content = await sourceOf(name, environment).read(report);
  const { store } = collect(await sectionsOf(content, environment, report), report);
  const encryption = encryptionOf(store, transport, report);
  report.throwIfFailed();
  return encryption;
}

/** Reads every regular file of the directory, which may be absent. */
async function readUidGidDirectory(directory: string, report: Report): Promise<NamedId[]> {
  const skip = (file: string) => (error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT')
      report.warn({ origin: { file, line: 0 }, key: 'uidgid' }, `is skipped: ${error.message}`);
    return undefined;
  };
  const names = (await readdir(directory).catch(skip(directory))) ?? [];
  const found: NamedId[] = [];
  for (const name of names.sort()) {
    const path = join(directory, name);
    if (!(await stat(path).catch(skip(path)))?.isFile()) continue;
    const read = await readTextFile(path).catch(skip(path));
    if (read === undefined) continue;
    warnOfEncoding(read, path, report);
    found.push(...collectUidGid(parseCorosyncConf(read.text, path, report, read.byteLines), report));
  }
  return found;
}
