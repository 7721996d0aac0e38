import { CLUSTER_LINES_KEY } from '../../base/cluster-document.js';
import { allows } from '../../base/grant.js';
import { isDocumentKey, isMaskedKey, shownText } from '../../base/passwords.js';
import type { Client } from '../../host/contract/client-handling.js';
import { ValueType, stringValue, textOf, type CmapValue } from './protocol.js';

/**
 * The keys that name a program that root runs, or a file that root writes: the heuristics of corosync-qdevice, the watchdog device
 * and log files. A document names the fence and resource agents.
 */
const ROOT_KEYS = /^quorum\.device\.heuristics\.|^resources\.watchdog_device$|^logging\.(.*\.)?logfile$/;

/** The keys that the daemon and the cluster's system programs act on. */
const SETTINGS =
  /^(access|budget|cfg|ckpt|config|evt|fencing|lck|logging|msg|nodelist|nozzle|pload|quorum|resources|rings|runtime|satellites?|service|system|totem|uidgid)\./;

/** Programs that the watchdog guards write these all the time. */
const HEARTBEATS = /^resources\.process\..*\.(last_updated|state)$/;

/** With the ring's key, a program could join the ring as a node. */
const RING_KEY = 'totem.key';

/** Whether a change of the key is an administrative call. */
export function isSetting(key: string): boolean {
  return SETTINGS.test(key) || isDocumentKey(key) || key === CLUSTER_LINES_KEY;
}

export function isLogged(key: string): boolean {
  return isSetting(key) && !HEARTBEATS.test(key);
}

/** @param key a key, or the prefix of an iteration or a tracker */
export function mayRead({ grant }: Client, key: string): boolean {
  return grant === undefined || (key !== RING_KEY && allows(grant, 'read', key));
}

/** @param daemonUid asked only for a key that needs it */
export function mayWrite({ uid, grant }: Client, key: string, daemonUid: () => number): boolean {
  if (grant !== undefined) return !isSetting(key) && allows(grant, 'write', key);
  if (uid === 0) return true;
  return !isDocumentKey(key) && (!ROOT_KEYS.test(key) || uid === daemonUid());
}

/** No client of cmap gets a password, not even root: the output of `corosync-cmapctl` goes into bug reports. */
export function shownValue(key: string, value: CmapValue | undefined): CmapValue | undefined {
  if (value?.type !== ValueType.STRING || !isMaskedKey(key)) return value;
  const text = textOf(value);
  const shown = shownText(key, text);
  return shown === text ? value : stringValue(shown);
}
