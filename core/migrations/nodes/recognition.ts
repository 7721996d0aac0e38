/** How nodes and SDKs of releases before 0.7.0 are recognized, and what their operator is told. None of them says so in a way that all share. */
import type { MessageView } from '../../base/message-view.js';
import { SERVICE_IDS } from '../../base/service-table.js';

export const TOO_OLD = 'runs a release before 0.7.0';
export const UPGRADE_REMEDY = 'upgrade it to 0.7.0 first, or stop all nodes and upgrade them together';

/** 0.7.0 in the encoding of the tuning service. */
const OLDEST_VERSION = 7 << 16;
const OLDEST_FEATURE_LEVEL = 23;
const TUNING_ANNOUNCEMENT = SERVICE_IDS.tuning << 16;
const VERSION_AT = 44;

/**
 * Whether a service message is the tuning announcement of such a release. Each sends one as soon as it has installed a ring, with its
 * version, or with 0 before 0.4.0. Nothing else tells 0.1 without plugins from Corosync.
 */
export function isOldAnnouncement(message: MessageView): boolean {
  if (message.length < VERSION_AT + 4) return false;
  return message.u32(0) === TUNING_ANNOUNCEMENT && message.u32(VERSION_AT) < OLDEST_VERSION;
}

/** Releases up to 0.4.0 announce no feature level. Nor does Corosync, but it has none of Chorale's service ids. */
export function isOldServiceList(ids: ReadonlySet<number>, featureLevel: number | undefined): boolean {
  if (featureLevel !== undefined) return featureLevel < OLDEST_FEATURE_LEVEL;
  return [...ids].some((id) => id >= SERVICE_IDS.clm);
}

/** For an announcement on the backbone. The flag came with 0.7.0. */
export function isOldNeighbour({ probesInTurns }: { readonly probesInTurns: boolean }): boolean {
  return !probesInTurns;
}

/**
 * For the complete keys that a parent sends first. Since 0.7.0 they list its services. The handshake has not changed since 0.2, so a
 * parent cannot recognize a satellite of those releases.
 */
export function isOldParent(keys: readonly { readonly key: string }[]): boolean {
  // A server that has only just started may have none of its node's keys yet.
  const hasKeys = keys.some(({ key }) => key.startsWith('totem.'));
  return hasKeys && !keys.some(({ key }) => key === 'runtime.satellite.services');
}

export const OLD_SDK =
  'brings its own copy of the SDK of a release before 0.7.0: update the package "chorale" in the plugin, and build it again';

/** For the replica of a `ReplicatedEngine`, which is either durable or in memory. Up to 0.4.0, the SDK shows only a durable one. */
export function isOldSdk(durable: object | undefined, inMemory: object | undefined): boolean {
  return durable === undefined ? inMemory === undefined || !('keptState' in inMemory) : !('causal' in durable);
}
