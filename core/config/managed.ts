import type { ConfigText } from './config-text.js';
import type { Origin, Report } from './errors.js';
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

/** The name of a node or a cluster that is safe in the file, in a command line and in a log. */
export function isPlainName(name: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/.test(name);
}

/** Checks the prerequisites of `system.manage_config`. */
export function checkManaged(store: ConfigStore, isEncrypted: boolean, file: Origin, report: Report): void {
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
  if (!isEncrypted) {
    report.warn(at, 'without encryption, anyone on the network can replace the configuration; set "secauth: on"');
  }
}
