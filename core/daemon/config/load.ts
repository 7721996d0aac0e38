import { buildConfig } from './build.js';
import { collect, collectUidGid } from './collect.js';
import { readDropIns } from './drop-ins.js';
import { encryptionOf, type Encryption } from './encryption.js';
import { Report, type Place } from './errors.js';
import { thisHost } from './host.js';
import { sourceOf } from './sources/choose.js';
import { contentOf } from './sources/content.js';
import { sectionsOf } from './sources/sections.js';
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
  const collected = collect(await sectionsOf(await contentOf(source, report), environment, report), report);
  const { directory } = source;
  const further = directory === undefined ? [] : await readDropIns(directory, 'uidgid', report);
  const namedIds = [...collected.namedIds, ...further.flatMap((root) => collectUidGid(root, report))];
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
  const content = await contentOf(sourceOf(name, environment), report);
  const { store } = collect(await sectionsOf(content, environment, report), report);
  const encryption = encryptionOf(store, transport, report);
  report.throwIfFailed();
  return encryption;
}
