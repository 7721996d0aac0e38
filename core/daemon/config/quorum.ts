import { readOptions, type QuorumKeys } from '../../services/votequorum/options.js';
import type { Origin, Report } from './errors.js';
import type { QuorumConfig, ServiceConfig } from './model.js';
import type { NodeList } from './nodes.js';
import type { ConfigStore } from './store.js';

/** The plugin that counts votes as cman does. */
const CMAN = 'chorale/cman';
const isCman = ({ specifier }: ServiceConfig): boolean => specifier === CMAN || specifier === 'corosync_cman';

/** Reads the quorum section as votequorum does, and reports the settings that votequorum would refuse. */
export function quorumOf(
  store: ConfigStore,
  list: NodeList,
  services: readonly ServiceConfig[],
  file: Origin,
  report: Report,
): QuorumConfig {
  const named = store.string('quorum.provider') as QuorumConfig['provider'] | undefined;
  const hasCman = services.some(isCman);
  const provider = hasCman ? 'quorum_cman' : (named ?? 'none');
  if (hasCman && named === 'corosync_votequorum') {
    const text = `and the service ${CMAN} would both provide quorum; remove one of them`;
    report.problem('quorum', store.placeOf('quorum.provider', file), text);
  }
  const { options, problems } = readOptions(keysOf(store, list));
  for (const { key, text, isContradiction } of problems) {
    const at = store.placeOf(`quorum.${key}`, file);
    // Contradictions are harmless without votequorum.
    if (isContradiction === true && provider === 'corosync_votequorum') report.problem('quorum', at, text);
    else if (!list.isImplied || provider !== 'none') report.warn(at, text);
  }
  return { provider, ...options };
}

/** The configured services, plus cman if it is the quorum provider. */
export function withProvider(store: ConfigStore, services: readonly ServiceConfig[]): readonly ServiceConfig[] {
  const isMissing = store.string('quorum.provider') === 'quorum_cman' && !services.some(isCman);
  return isMissing ? [...services, { name: CMAN, specifier: CMAN, version: 0 }] : services;
}

function keysOf(store: ConfigStore, list: NodeList): QuorumKeys {
  const number = (key: string): number | undefined => {
    if (key === 'nodelist.local_node_pos') return list.isImplied ? undefined : list.localNode.position;
    return key === 'quorum.votes' ? list.localNode.votes : store.number(key);
  };
  return {
    u8: number,
    u32: number,
    string: (key) => store.string(key),
    keys: (prefix) => [...store.under(prefix)].map(({ entry }) => entry.path),
  };
}

/** Whether the provider compares the nodes' `config_version` itself, and makes an outdated node catch up. */
export function providerChecksVersion({ provider }: QuorumConfig): boolean {
  return provider === 'quorum_cman';
}
