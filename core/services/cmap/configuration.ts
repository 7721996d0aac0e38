import { CLUSTER_LINES_KEY, FENCING_DOCUMENT_KEY } from '../../base/cluster-document.js';
import type { Icmap } from './icmap.js';
import { readNumber, stringValue, textOf, ValueType } from './protocol.js';

/** A typed configuration key, as the configuration model lists it. `isBytes`: the line was not UTF-8, and was decoded as Latin-1. */
export type ConfigurationEntry =
  | { readonly path: string; readonly type: 'u8' | 'u16' | 'u32' | 'i32'; readonly value: number }
  | { readonly path: string; readonly type: 'u64'; readonly value: bigint }
  | { readonly path: string; readonly type: 'str'; readonly value: string; readonly isBytes?: true };

/** The maximum size of a configured string: a tracker gets the old and the new value in one message. */
export const CONFIGURED_VALUE_LIMIT = 500_000;

const TYPES = {
  str: ValueType.STRING,
  u8: ValueType.U8,
  u16: ValueType.U16,
  u32: ValueType.U32,
  i32: ValueType.I32,
  u64: ValueType.U64,
} as const;

const READ_ONLY_PREFIXES = [
  'internal_configuration.',
  'runtime.services.',
  'runtime.config.',
  'runtime.totem.',
  'uidgid.config.',
  'access.',
  'system.',
  'nodelist.',
];

const READ_ONLY_KEYS = [
  'totem.crypto_cipher',
  'totem.crypto_hash',
  'totem.crypto_model',
  'totem.keyfile',
  'totem.key',
  'totem.secauth',
  'totem.ip_version',
  'totem.rrp_mode',
  'totem.transport',
  'totem.cluster_name',
  'totem.netmtu',
  'totem.threads',
  'totem.version',
  'totem.nodeid',
  'totem.clear_node_high_bit',
  'config.reload_in_progress',
  'config.totemconfig_reload_in_progress',
];

/** A key as a configuration entry; undefined if it does not exist or no directive has its type. */
export function entryOf(map: Icmap, path: string): ConfigurationEntry | undefined {
  const value = map.get(path);
  if (!value) return undefined;
  if (value.type === ValueType.STRING) return { path, type: 'str', value: textOf(value) };
  if (value.type === ValueType.U64) return { path, type: 'u64', value: BigInt(readNumber(value)) };
  for (const type of ['u8', 'u16', 'u32', 'i32'] as const) {
    if (value.type === TYPES[type]) return { path, type, value: Number(readNumber(value)) };
  }
  return undefined;
}

/** Strings that are not valid UTF-8 are held as one character per byte. */
const bytesOf = (text: string): Uint8Array => Uint8Array.from(text, (char) => char.charCodeAt(0));

export function setEntries(map: Icmap, entries: Iterable<ConfigurationEntry>): void {
  for (const entry of entries) {
    if (entry.type === 'str' && entry.isBytes)
      map.set(entry.path, { type: ValueType.STRING, bytes: bytesOf(entry.value) });
    else if (entry.type === 'str') map.set(entry.path, stringValue(entry.value), CONFIGURED_VALUE_LIMIT);
    else map.setNumber(entry.path, TYPES[entry.type], entry.value);
  }
}

/** A reload deletes the unconfigured keys under these prefixes, including those set at run time, as Corosync does. */
const RELOADED_PREFIXES = [
  ...['logging.', 'totem.', 'nodelist.', 'quorum.', 'uidgid.config.', 'nozzle.'],
  'access.',
  'satellites.',
  'rings.',
  ...['budget.', 'ckpt.', 'evt.', 'lck.', 'msg.'],
  FENCING_DOCUMENT_KEY,
  CLUSTER_LINES_KEY,
];

/** The same for a satellite, which gets the other keys from its parent. */
export const SATELLITE_PREFIXES = ['logging.', 'uidgid.config.', 'access.', 'satellite.'];

/** Replaces the configured keys with those of a new configuration. Trackers are notified of each change. */
export function replaceEntries(
  map: Icmap,
  entries: readonly ConfigurationEntry[],
  prefixes: readonly string[] = RELOADED_PREFIXES,
): void {
  const kept = new Set(entries.map(({ path }) => path));
  for (const prefix of prefixes) {
    for (const key of [...map.keys(prefix)]) if (!kept.has(key)) map.delete(key);
  }
  setEntries(map, entries);
}

/** Makes clients use the types that keys have in the configuration. */
export function requireTypes(map: Icmap, typeOf: (path: string) => ConfigurationEntry['type'] | undefined): void {
  map.requiredType = (key) => {
    const type = typeOf(key);
    return type === undefined ? undefined : TYPES[type];
  };
}

export function markReadOnlyKeys(map: Icmap): void {
  for (const prefix of READ_ONLY_PREFIXES) map.markReadOnly(prefix, true);
  for (const key of READ_ONLY_KEYS) map.markReadOnly(key, false);
}
