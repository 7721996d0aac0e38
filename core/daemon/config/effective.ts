import { CLUSTER_DOCUMENT_KEY, CLUSTER_LINES_KEY, FENCING_DOCUMENT_KEY } from '../../base/cluster-document.js';
import { MASK, SERVICE_SETTINGS, maskedSetting, withoutPasswords } from '../../base/passwords.js';
import { SETTINGS_ELEMENTS, type DocumentNode } from './cluster-conf/document.js';
import { directiveOfKey } from '../../base/directives/cmap-keys.js';
import { fieldSettings, type SettingValue } from './directive-fields.js';
import { findDirective, nearestDirective } from '../../base/directives/index.js';
import { INTERFACE_DIRECTIVES } from '../../base/directives/interface.js';
import { LOG_FORMAT, LOG_TARGETS } from '../../base/directives/logging.js';
import { RINGS_DIRECTIVES } from '../../base/directives/rings.js';
import { SATELLITES_DIRECTIVES } from '../../base/directives/satellites.js';
import { SYSTEM_DIRECTIVES } from '../../base/directives/system.js';
import { TOTEM_DIRECTIVES } from '../../base/directives/totem.js';
import { heartbeatOf } from './links.js';
import { HIDDEN } from './errors.js';
import { fingerprint } from './fingerprint.js';
import type {
  ClusterConfig,
  CmapEntry,
  HttpConfig,
  LinkConfig,
  LogTargets,
  NodeConfig,
  RingsConfig,
  SatelliteConfig,
  SatellitesConfig,
  TotemConfig,
} from './model.js';

/** The settings in effect, by directive name, including defaults and computed values. */
export type EffectiveSettings = ReadonlyMap<string, SettingValue>;

/** A setting that differs; undefined means not set. */
export interface SettingDifference {
  readonly key: string;
  readonly before: SettingValue | undefined;
  readonly after: SettingValue | undefined;
}

/**
 * Every setting as the daemon uses it. Nodes are keyed by id, because their order is irrelevant. Host-specific results, such as the
 * local node, are excluded.
 */
export function effectiveSettings(config: ClusterConfig): EffectiveSettings {
  const settings = new Map<string, SettingValue>();
  const add = (section: string, values: Readonly<Record<string, SettingValue | undefined>>): void => {
    for (const [key, value] of Object.entries(values))
      if (value !== undefined) settings.set(`${section}.${key}`, value);
  };
  if (config.satellite !== undefined) {
    add('totem', { cluster_name: config.totem.clusterName });
    add('satellite', satelliteSettings(config.satellite));
  } else {
    add('totem', fieldSettings(TOTEM_DIRECTIVES, config.totem));
    add('totem', keySettings(config.totem));
    if (config.totem.links === undefined) add('totem.interface', interfaceSettings(config));
    for (const link of config.totem.links ?? []) add(linkSection(link.link), linkSettings(link, config.totem));
    for (const node of [...config.nodes].sort((a, b) => a.nodeId - b.nodeId)) {
      add(nodeSection(node.nodeId), { ...addressSettings(node, config), name: node.name, quorum_votes: node.votes });
    }
    add('quorum', quorumSettings(config));
    if (config.satellites !== undefined) add('satellites', satellitesSettings(config.satellites));
    if (config.rings !== undefined) add('rings', ringsSettings(config.rings));
    config.rings?.rings.forEach((ring, position) => add(`rings.ring.${position}`, ring));
  }
  add('logging', { ...fieldSettings(LOG_FORMAT, config.logging), ...targetSettings(config.logging) });
  for (const [name, targets] of config.logging.subsystems)
    add(`logging.logger_subsys.${name}`, targetSettings(targets));
  add('system', {
    ...fieldSettings(SYSTEM_DIRECTIVES, config.system),
    flight_recorder: config.system.flightRecorder?.file ?? 'no',
    flight_recorder_limit: config.system.flightRecorder?.limitBytes,
    priority: config.system.priority,
    instance: config.system.instance,
    ...httpSettings(config.system.http),
  });
  const { uids, gids, unknown } = config.uidgid;
  add('uidgid', { uid: listOf(uids, unknown?.uid), gid: listOf(gids, unknown?.gid) });
  for (const { name, version } of config.services) add(`service.${name}`, { ver: version });
  for (const [name, values] of Object.entries(config.serviceSettings ?? {}))
    for (const [key, value] of Object.entries(values))
      add(`${SERVICE_SETTINGS}.${name}`, { [key]: fingerprint(value) });
  for (const entry of config.entries) {
    if (entry.path === CLUSTER_DOCUMENT_KEY) add('cluster', documentSettings(`${entry.value}`));
    else if (entry.path === FENCING_DOCUMENT_KEY) add('fencing', documentSettings(`${entry.value}`));
    else if (entry.path !== CLUSTER_LINES_KEY && isForOthers(entry))
      settings.set(withNames(entry.path, config), shownValue(entry));
  }
  return settings;
}

/** The differences between two configurations, in the order of their settings. */
export function differentSettings(before: EffectiveSettings, after: EffectiveSettings): SettingDifference[] {
  const keys = new Set([...before.keys(), ...after.keys()]);
  return [...keys]
    .map((key) => ({ key, before: before.get(key), after: after.get(key) }))
    .filter((one) => one.before !== one.after);
}

/** The settings outside the daemon's own sections that `after` lacks. An entity with another name counts as removed. */
export function removedPluginSettings(before: ClusterConfig, after: ClusterConfig): string[] {
  return differentSettings(effectiveSettings(before), effectiveSettings(after))
    .filter((one) => one.before !== undefined && (one.after === undefined || one.key.endsWith('.name')))
    .map(({ key }) => key)
    .filter((key) => !DAEMON_SECTIONS.test(key));
}

const DAEMON_SECTIONS = /^(totem|nodelist|quorum|logging|system|uidgid|access|service|satellites|rings)\./;
const nodeSection = (nodeId: number): string => `nodelist.node(${nodeId})`;
const linkSection = (link: number): string => (link === 0 ? 'totem.interface' : `totem.interface(${link})`);
const listOf = (ids: readonly number[], names: readonly string[] = []): string | undefined =>
  [...[...ids].sort((a, b) => a - b), ...[...names].sort()].join(' ') || undefined;
const addressWithPort = (host: string, port: number): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

function keySettings({ keySource }: TotemConfig): Record<string, SettingValue> {
  if (keySource === undefined || 'bytes' in keySource) return {};
  return 'file' in keySource ? { keyfile: keySource.file } : { key: fingerprint(keySource.text) };
}

/** Addresses on links that the local node is not on are not resolved, and are shown as written. */
function addressSettings(node: NodeConfig, { entries }: ClusterConfig): Record<string, SettingValue> {
  const { position, address, addresses = [address] } = node;
  const pattern = new RegExp(`^nodelist\\.node\\.${position}\\.(ring(\\d)_addr)$`);
  const found = entries.flatMap(({ path, value }) => {
    const [, key, link] = pattern.exec(path) ?? [];
    return key === undefined || value === '' ? [] : [[key, addresses[Number(link)] ?? value] as const];
  });
  return Object.fromEntries(found.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function linkSettings(link: LinkConfig, totem: TotemConfig): Record<string, SettingValue> {
  const knetRows = INTERFACE_DIRECTIVES.filter((row) => 'only' in row);
  return { mcastport: link.mcastPort, ...fieldSettings(knetRows, { ...link, ...heartbeatOf(link, totem) }) };
}

function httpSettings(http: HttpConfig | undefined): Record<string, SettingValue | undefined> {
  if (http === undefined) return {};
  return {
    http: addressWithPort(http.host, http.port),
    http_token_file: http.tokenFile,
    http_admin_token_file: http.adminTokenFile,
    http_cert_file: http.tls?.certFile,
    http_key_file: http.tls?.keyFile,
    http_ca_file: http.tls?.caFile,
    http_request_rate: http.requestRate,
    http_idempotency_timeout: http.idempotencyTimeoutMs,
  };
}

function satelliteSettings({ nodeId, name, keyFile, parents, prefers }: SatelliteConfig): Record<string, SettingValue> {
  const addresses = parents.map(({ host, port }) => addressWithPort(host, port));
  return { nodeid: nodeId, name, keyfile: keyFile, parents: addresses.join(' '), prefer: prefers ? 'yes' : 'no' };
}

function ringsSettings(config: RingsConfig): Record<string, SettingValue | undefined> {
  return {
    name: config.name,
    keyfile: config.keyFiles[0],
    second_keyfile: config.keyFiles[1],
    wide: config.wide.join(' '),
    seed: config.seeds.join(' ') || undefined,
    listen: config.address,
    ...fieldSettings(RINGS_DIRECTIVES, config),
  };
}

function satellitesSettings(config: SatellitesConfig): Record<string, SettingValue | undefined> {
  const rangesOf = (ranges: SatellitesConfig['nodeIds']): string | undefined =>
    ranges.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)).join(' ') || undefined;
  return {
    ...fieldSettings(SATELLITES_DIRECTIVES, config),
    keyfile: config.keyFile,
    second_keyfile: config.secondKeyFile,
    nodeids: rangesOf(config.nodeIds),
    refuse: rangesOf(config.refused),
    listen: config.host,
    lease: config.leaseMs,
    gone: config.goneMs,
  };
}

function interfaceSettings({ totem }: ClusterConfig): Record<string, SettingValue | undefined> {
  const { mcastPort, mcastAddress, ttl } = totem.interface;
  return { mcastport: mcastPort, ...(totem.transport === 'udp' && { mcastaddr: mcastAddress, ttl }) };
}

function quorumSettings({ quorum, entries }: ClusterConfig): Record<string, SettingValue | undefined> {
  const { provider } = quorum;
  if (provider === 'none') return { provider };
  const flag = (value: boolean): number => (value ? 1 : 0);
  if (provider !== 'corosync_votequorum') {
    return { provider, expected_votes: quorum.expectedVotes, two_node: flag(quorum.twoNode) };
  }
  const inFile = (key: string): SettingValue | undefined => entries.find(({ path }) => path === `quorum.${key}`)?.value;
  const { tieBreaker, device } = quorum;
  const side = tieBreaker.kind === 'list' ? tieBreaker.nodeIds.join(' ') : tieBreaker.kind;
  return {
    provider,
    expected_votes: quorum.expectedVotes,
    two_node: flag(quorum.twoNode),
    wait_for_all: flag(quorum.waitForAll),
    last_man_standing: flag(quorum.lastManStanding),
    last_man_standing_window: quorum.lastManStanding ? quorum.lastManStandingWindowMs : undefined,
    auto_tie_breaker: flag(tieBreaker.kind !== 'none'),
    auto_tie_breaker_node: tieBreaker.kind === 'none' ? undefined : side,
    allow_downscale: flag(quorum.allowDownscale),
    expected_votes_tracking: flag(quorum.expectedVotesTracking),
    ...(device.canOperate !== undefined && {
      'device.model': inFile('device.model'),
      'device.votes': device.votes,
      'device.timeout': device.timeoutMs,
      'device.sync_timeout': device.syncTimeoutMs,
      'device.master_wins': inFile('device.master_wins') ?? 0,
    }),
  };
}

function targetSettings(targets: LogTargets): Record<string, SettingValue | undefined> {
  const toLogfile = targets.toLogfile && targets.logfile !== undefined;
  return {
    ...fieldSettings(LOG_TARGETS, { ...targets, toLogfile }),
    logfile: toLogfile ? targets.logfile : undefined,
  };
}

/** The attributes of the cluster.conf elements of other programs, with fingerprints in place of passwords. */
function documentSettings(text: string): Record<string, string> {
  const settings: Record<string, string> = {};
  const add = (prefix: string, [, , elements]: DocumentNode, [, , masked]: DocumentNode): void => {
    const counts = new Map<string, number>();
    for (const [at, element] of elements.entries()) {
      const [name, attributes, children] = element;
      if (prefix === '' && SETTINGS_ELEMENTS.includes(name)) continue;
      // Elements are numbered, because the order of fence methods and of resources matters.
      const count = counts.set(name, (counts.get(name) ?? 0) + 1).get(name)!;
      const path = `${prefix}${name}${count === 1 ? '' : `(${count})`}`;
      if (children.length + Object.keys(attributes).length === 0) settings[path] = '';
      for (const [key, value] of Object.entries(attributes)) {
        const shown = maskedSetting(key, masked[at]![1][key]!);
        settings[`${path}.${key}`] = shown === value ? value : shown.replaceAll(MASK, fingerprint(value));
      }
      add(`${path}.`, element, masked[at]!);
    }
  };
  add('', JSON.parse(text) as DocumentNode, JSON.parse(withoutPasswords(text)) as DocumentNode);
  return settings;
}

/** Whether plugins or other programs read the key from cmap; this includes every key that is not a directive. */
function isForOthers({ path, value }: CmapEntry): boolean {
  // The default is the same whether it is written or not.
  if (path === 'ais.require_quorum') return value === 'no';
  if (
    /^(?:access|budget|resources|pload|ckpt|evt|lck|msg)\.|^quorum\.device\.(?:net|heuristics)\.|^logging\.logging_daemon\./.test(
      path,
    )
  )
    return true;
  if (path === 'totem.rrp_mode') return true;
  if (/^uidgid\.config\.|^nodelist\.local_node_pos$|^logging\.logger_subsys\./.test(path)) return false;
  return directiveOfKey(path) === undefined;
}

/** Replaces the positions of nodes and services in a cmap path by ids and names. */
function withNames(path: string, { nodes, services }: ClusterConfig): string {
  const [, kind, position, key] = /^(nodelist\.node|service)\.(\d+)\.(.*)$/.exec(path) ?? [];
  const index = Number(position);
  if (kind === 'service' && services[index] !== undefined) return `service.${services[index].name}.${key!}`;
  const node = kind === undefined ? undefined : nodes.find((one) => one.position === index);
  return node === undefined ? path : `${nodeSection(node.nodeId)}.${key!}`;
}

function shownValue({ path, value }: CmapEntry): SettingValue {
  if (typeof value === 'string' && maskedSetting(path, value) !== value) return fingerprint(value);
  const meant = nearestDirective(path);
  return meant !== undefined && findDirective(meant)!.secret === true ? HIDDEN : value;
}
