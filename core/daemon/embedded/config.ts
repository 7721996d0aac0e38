import { assignment, section, type Section } from '../config/directive-tree.js';
import { loadConfig, type LoadedConfig } from '../config/load.js';
import type { EmbeddedSettings } from '../../client/protocol/embedded.js';
import { EMBEDDED_SOURCE } from '../../client/protocol/embedded-settings.js';
import { embeddedHost } from './host.js';

const ORIGIN = { file: EMBEDDED_SOURCE, line: 0 };

/** The configuration of an embedded node, checked like a corosync.conf. Throws a ConfigError. */
export async function embeddedConfig(settings: EmbeddedSettings): Promise<LoadedConfig> {
  const { key } = settings;
  const source = { name: EMBEDDED_SOURCE, read: async () => ({ root: sectionsOf(settings) }) };
  const { config, warnings } = await loadConfig(source, await embeddedHost(settings));
  const isEncrypted = key !== undefined && config.totem.keySource !== undefined;
  const totem = isEncrypted ? { ...config.totem, keySource: { bytes: key } } : config.totem;
  const access = config.access?.map((rule) => ({ ...rule, coversDeployments: true as const }));
  return { config: { ...config, totem, ...(access && { access }) }, warnings };
}

function sectionsOf({
  nodes,
  port,
  key,
  stateDir,
  totem,
  services,
  serviceSettings,
  requireQuorum,
  instance,
  logLevel,
  http,
}: EmbeddedSettings): Section {
  const choosesCipher = ['secauth', 'crypto_cipher', 'crypto_hash'].some((name) => name in totem);
  // Nodes on a network have no key only if the program has passed `key: false`.
  const encryption = key === undefined ? { secauth: 'off' } : choosesCipher ? {} : { crypto_cipher: 'aes256-gcm' };
  const links = nodes[0]!.addresses.map((_, link) => of('interface', { linknumber: link, mcastport: port + link }));
  const nodelist = nodes.map(({ id, name, addresses }) => {
    const byLink = Object.fromEntries(addresses.map((address, link) => [`ring${link}_addr`, address]));
    return of('node', { nodeid: id, name, ...byLink });
  });
  const defaults = { version: 2, cluster_name: 'chorale', transport: 'knet', host_timeout: 500 };
  const relay = (totem['transport'] ?? 'knet') === 'knet' && { relay: 'yes' };
  return section('', ORIGIN, [
    of('totem', { ...defaults, ...relay, ...encryption, ...totem }, links),
    of('nodelist', {}, nodelist),
    of('quorum', { provider: 'corosync_votequorum' }),
    ...(requireQuorum === undefined ? [] : [of('ais', { require_quorum: requireQuorum ? 'yes' : 'no' })]),
    of('logging', { to_stderr: 'yes', to_syslog: 'no', timestamp: 'off', logfile_priority: logLevel }),
    of('system', {
      state_dir: stateDir,
      sched_rr: 'no',
      ...(instance !== undefined && { instance }),
      ...(http && { http: `127.0.0.1:${http.port}` }),
    }),
    ...(http ? [of('access', { token_file: http.tokenFile, services: http.services.join(' '), write: '*' })] : []),
    ...services.map((name) => of('service', { name })),
    ...Object.entries(serviceSettings ?? {}).map(([name, values]) => of('service_settings', {}, [of(name, values)])),
  ]);
}

function of(name: string, values: Readonly<Record<string, string | number>>, inner: Section[] = []): Section {
  const assignments = Object.entries(values).map(([key, value]) => assignment(key, value, ORIGIN));
  return section(name, ORIGIN, [...assignments, ...inner]);
}
