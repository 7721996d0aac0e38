import { existsSync } from 'node:fs';
import { interfaceEntries } from '../../platform/interfaces.js';
import type { ConfigText } from './config-text.js';
import type { DirectivePath } from '../../base/directives/index.js';
import type { Origin, Report } from './errors.js';
import type { ClusterConfig, NodeConfig } from './model.js';
import type { ConfigStore } from './store.js';

/** A pushed file travels as one ring message. */
export const MAX_MANAGED_BYTES = 256 * 1024;
/** Leaves room for every later change in a JavaScript number. */
export const MAX_MANAGED_VERSION = 2 ** 52;

/** Each node keeps its own values of these when it takes over the cluster's file. */
export const HOST_DIRECTIVES = ['totem.keyfile', 'system.state_dir', 'system.instance'] as const;

export type HostSettings = (path: (typeof HOST_DIRECTIVES)[number]) => string | undefined;

export function useHostSettings(text: ConfigText, settings: HostSettings): void {
  for (const path of HOST_DIRECTIVES) text.set(path, settings(path));
}

const HTTP_FILES = (['token', 'admin_token', 'cert', 'key', 'ca'] as const).map(
  (name) => `system.http_${name}_file` as const,
);
const LISTENERS = ['system.http', 'satellites.listen', 'rings.listen'] as const;

/** The address in a listener's value, unless every host can bind it. */
function hostAddressIn(value = 'no'): string | undefined {
  const host = value.replace(/^\[(.*)\]:\d+$|^([^:]*):\d+$/, '$1$2').toLowerCase();
  // With a network, each host finds its own address.
  return host.includes('/') || ['no', 'localhost', '127.0.0.1', '::1', '0.0.0.0', '::'].includes(host)
    ? undefined
    : host;
}

const isOfThisHost = (host: string): boolean => interfaceEntries().some(({ address }) => address === host);

/** Puts this node's paths, and the listeners that are tied to a host, into a pushed file. Returns a note for each changed value. */
export function keepOwnSettings(text: ConfigText, own: (path: DirectivePath) => string | undefined): string[] {
  const listeners = LISTENERS.filter((path) => {
    const [pushed, mine] = [text.get(path), own(path)].map(hostAddressIn);
    // The pushed file may have removed the listener's section.
    if (!text.hasSection(path.split('.')[0]!)) return false;
    // The instances of one host differ in their ports.
    if (own('system.instance') !== undefined && own(path) !== undefined) return true;
    return pushed === undefined ? mine !== undefined : !isOfThisHost(pushed);
  });
  const keepsHttp = listeners.includes('system.http') && own('system.http') !== undefined;
  const paths = [...HOST_DIRECTIVES, ...listeners, ...(keepsHttp ? HTTP_FILES : [])];
  const notes = paths
    .filter((path) => text.get(path) !== own(path))
    .map((path) => `${path} is not pushed, because each node has its own: edit it in the file of that node`);
  for (const path of paths) text.set(path, own(path));
  return notes;
}

/** Removes the listeners of another node's file for which a joining host lacks the address or a file. Returns a note for each. */
export function dropUnusableListeners(text: ConfigText): string[] {
  const files = [...HTTP_FILES.flatMap((path) => text.get(path) ?? []), ...text.all('access.token_file')];
  const missing = files.find((file) => !existsSync(file));
  return LISTENERS.flatMap((path) => {
    const host = hostAddressIn(text.get(path));
    const lacked = host !== undefined && !isOfThisHost(host) ? host : path === 'system.http' && missing;
    if (!lacked || text.get(path) === undefined) return [];
    text.set(path, undefined);
    return `${path} is omitted, because this host does not have ${lacked}: provide that or another, and set it again`;
  });
}

/** The name of a node or a cluster that is safe in the file, in a command line and in a log. */
export function isPlainName(name: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/.test(name);
}

/** Checks the prerequisites of `system.manage_config`. */
export function checkManaged(store: ConfigStore, file: Origin, report: Report): void {
  if (store.string('system.manage_config') !== 'yes') return;
  const at = { origin: store.find('system.manage_config')?.origin ?? file, key: 'system.manage_config' };
  if (store.string('quorum.provider') !== 'corosync_votequorum') {
    report.problem('totem', at, 'needs "quorum { provider: corosync_votequorum }"; add that section');
  }
  if (store.has('totem.key')) {
    report.problem('totem', at, 'would send totem.key to all nodes and recordings; use totem.keyfile instead');
  }
  if ((store.bigint('totem.config_version') ?? 0n) > 2 * MAX_MANAGED_VERSION - 1) {
    report.problem('totem', at, `needs a totem.config_version of at most ${MAX_MANAGED_VERSION}; lower it`);
  }
}

/** Whether the node's join is unfinished. Such a node may have no vote yet. */
export function isJoining({ entries }: ClusterConfig, { position }: NodeConfig): boolean {
  return entries.some(({ path, value }) => path === `nodelist.node.${position}.state` && value === 'joining');
}
