import { CLUSTER_DOCUMENT_KEY } from '../../../base/cluster-document.js';
import { CONFIGURED_VALUE_LIMIT } from '../../../services/cmap/configuration.js';
import { standaloneConfdb, type StandaloneContent } from '../../../services/confdb/standalone.js';
import { typeOfKey } from '../../../base/directives/cmap-keys.js';
import { DEFAULT_CONFIG_FILE } from '../default-file.js';
import type { Environment } from '../environment.js';
import { ConfigError, Report } from '../errors.js';
import { loadConfig } from '../load.js';
import { sourceOf } from '../sources/choose.js';
import { contentOf } from '../sources/content.js';
import { defaultSource } from '../sources/default.js';
import { LIBCCS_KEYS, confdbDefaults } from './confdb-defaults.js';
import { nodeOf } from './document.js';

const CHAIN = 'COROSYNC_DEFAULT_CONFIG_IFACE';
const CLUSTER_READERS = ['xmlconfig', 'ldapconfig', 'cmanpreconfig'];
const FILE_READERS = ['corosync_parser', 'openaisparser', 'aisparser'];

/** A private confdb with the configuration that the environment selects. Rejects with a ConfigError. */
export function confdbOfEnvironment(
  host: Environment,
  respond: (parts: readonly Uint8Array[]) => void,
): Promise<(request: Uint8Array) => void> {
  return standaloneConfdb(() => read({ ...host, anyHost: true }), typeOfKey, respond);
}

async function read(host: Environment): Promise<StandaloneContent> {
  const { variables = {} } = host;
  const modules = (variables[CHAIN] ?? '').split(':');
  if (modules.some((name) => FILE_READERS.includes(name)))
    return loaded(variables['COROSYNC_MAIN_CONFIG_FILE'] || DEFAULT_CONFIG_FILE, host);
  if (!CLUSTER_READERS.includes(modules[0]!))
    refuse(CHAIN, `"${modules[0]}" is no configuration module; begin with xmlconfig, ldapconfig or corosync_parser`);
  const source = defaultSource(variables);
  return modules.includes('cmanpreconfig') ? loaded(source, host) : asWritten(source, host);
}

async function loaded(source: string, host: Environment): Promise<StandaloneContent> {
  const { config } = await loadConfig(source, host);
  return { entries: config.entries, defaults: confdbDefaults(config) };
}

/** Without cman's module, the document is neither checked nor completed. */
async function asWritten(source: string, host: Environment): Promise<StandaloneContent> {
  const report = new Report();
  const content = await contentOf(sourceOf(source, host), report);
  report.throwIfFailed();
  if (!('cluster' in content) || content.cluster.name !== 'cluster')
    refuse(source, `this is no cluster.conf; for a corosync.conf, set ${CHAIN} to corosync_parser`);
  const value = JSON.stringify(nodeOf(content.cluster));
  if (Buffer.byteLength(value) >= CONFIGURED_VALUE_LIMIT)
    refuse(source, `it is longer than ${CONFIGURED_VALUE_LIMIT} bytes as JSON; make it shorter`);
  return { entries: [{ path: CLUSTER_DOCUMENT_KEY, type: 'str', value }], defaults: { keys: LIBCCS_KEYS } };
}

function refuse(file: string, text: string): never {
  throw new ConfigError([{ origin: { file, line: 0 }, stage: 'parse', key: '', text }]);
}
