import { createHash, hkdfSync } from 'node:crypto';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import type { EmbeddedPeer, EmbeddedSettings } from '../protocol/embedded-settings.js';
import { ClusterError } from '../protocol/cluster-error.js';

/** An IP address or a host name, or one for each of up to eight links. */
export type NodeAddress = string | readonly string[];

export interface StartNodeOptions {
  /** This node's name in `nodes`. */
  readonly name?: string;
  /**
   * All nodes of the cluster, the same on each: by name, or a list of addresses that are their names too. A node's id is derived from
   * its name unless it is given. Default: this node alone, without a network.
   */
  readonly nodes?: readonly string[] | Readonly<Record<string, NodeAddress | { id: number; address: NodeAddress }>>;
  /** The secret that encrypts the cluster's packets: at least 16 random bytes or characters. `false` sends them unencrypted. */
  readonly key?: string | Uint8Array | false;
  /** The directory for this node's durable state; it is created if missing. Nodes on a network need one. Others default to a temporary one. */
  readonly stateDir?: string;
  /** The UDP and TCP port of all nodes; each further link has the next one. Default: 5405. */
  readonly port?: number;
  /** Directives of corosync.conf's `totem` section, such as `{ host_timeout: 2000 }`. */
  readonly totem?: Readonly<Record<string, string | number>>;
  /** Plugins to load, as named in `service` sections. */
  readonly services?: readonly string[];
  /** By the name of a defined service: its `settings`, as in the section `service_settings`. */
  readonly settings?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** `ais.require_quorum`: whether CKPT, EVT, LCK and MSG wait without quorum. Default: true. */
  readonly requireQuorum?: boolean;
  /** Also serves other programs on this host under this name, such as `chorale status -i NAME`. */
  readonly instance?: string;
  /** Receives each line of the node's log. Default: standard error. */
  readonly log?: (line: string) => void;
  /** The least severity that is logged. Default: `warning`. */
  readonly logLevel?: Severity;
}

/** The options that `startNode` takes. It is a type of its own, because programs read the strings of the released one. */
export type EmbeddedOptions = Omit<StartNodeOptions, 'services' | 'stateDir'> & {
  /** Plugins to load, also by the URLs of their files. */
  readonly services?: readonly (string | URL)[];
  /** The directory for this node's durable state, or `false` for a temporary one that is removed when the node stops. */
  readonly stateDir?: string | false;
};

const OPTION_NAMES = [
  'name',
  'nodes',
  'key',
  'stateDir',
  'port',
  'totem',
  'services',
  'instance',
  'log',
  'logLevel',
  'requireQuorum',
  'settings',
];
const DEFAULT_PORT = 5405;
const MAX_LINKS = 8;
const MAX_NODE_ID = 65_535;
const MIN_KEY_BYTES = 16;
/** The size of Corosync's smallest key file. */
const KEY_FILE_BYTES = 128;
const NAME = /^[A-Za-z0-9_:][\w.:-]{0,252}$/;

/** Checks what the configuration's own checks could not explain in terms of the options. Throws INVALID_ARGUMENT. */
export function settingsOf(options: EmbeddedOptions): Omit<EmbeddedSettings, 'stateDir'> & { stateDir?: string } {
  if (!isRecord(options)) refuse('the options must be an object, such as { name, nodes, key, stateDir }');
  const unknown = Object.keys(options).find((name) => !OPTION_NAMES.includes(name));
  if (unknown !== undefined) refuse(`there is no option "${unknown}"; the options are ${OPTION_NAMES.join(', ')}`);
  const {
    stateDir,
    instance,
    port = DEFAULT_PORT,
    services = [],
    logLevel = 'warning',
    requireQuorum,
  } = options as EmbeddedOptions;
  for (const name of ['name', 'instance'] as const) {
    if (options[name] !== undefined && !isText(options[name])) refuse(`"${name}" must be a string that is not empty`);
  }
  if (stateDir !== undefined && stateDir !== false && !isText(stateDir))
    refuse('"stateDir" must be a string that is not empty, or false');
  if (!isIntegerUpTo(port, 65_536 - MAX_LINKS)) refuse(`"port" must be a number from 1 to ${65_536 - MAX_LINKS}`);
  if (!Array.isArray(services) || !services.every((one) => isText(one) || one instanceof URL))
    refuse(
      `"services" must be a list of plugin names or files, such as new URL('./service.js', import.meta.url): the node's thread imports them`,
    );
  if (options.log !== undefined && typeof options.log !== 'function') refuse('"log" must be a function');
  if (requireQuorum !== undefined && typeof requireQuorum !== 'boolean')
    refuse('"requireQuorum" must be true or false');
  const levels = SEVERITIES.filter((severity) => severity !== 'trace');
  if (!levels.some((level) => level === logLevel)) refuse(`"logLevel" must be one of ${levels.join(', ')}`);
  const nodes = peersOf(options);
  const self =
    options.name === undefined && nodes.length === 1 ? nodes[0] : nodes.find(({ name }) => name === options.name);
  if (self === undefined)
    refuse(`"name" must say which node this is: one of ${nodes.map(({ name }) => name).join(', ')}`);
  const key = keyOf(options.key, nodes);
  if (stateDir === undefined && !isOnLoopback(nodes)) {
    refuse(
      'nodes on a network need a "stateDir": give each a directory that outlasts the program, or pass "stateDir: false" to lose ' +
        'all data when all nodes stop',
    );
  }
  const totem = totemOf(options.totem ?? {});
  checkEncryption(totem, key !== undefined);
  return {
    ...(requireQuorum !== undefined && { requireQuorum }),
    self,
    nodes,
    port,
    services: services.map(String),
    logLevel,
    totem,
    hasAddress: options.nodes !== undefined,
    ...(key !== undefined && { key }),
    ...(options.settings !== undefined && { serviceSettings: checkedSettings(options.settings) }),
    ...(isText(stateDir) && { stateDir: resolve(stateDir) }),
    ...(instance !== undefined && { instance }),
  };
}

/** Such nodes are for development. */
function isOnLoopback(nodes: readonly EmbeddedPeer[]): boolean {
  return nodes.every(({ addresses }) => addresses.every(isLoopback));
}

function peersOf({ nodes, name = 'local' }: EmbeddedOptions): EmbeddedPeer[] {
  if (nodes === undefined) return [peerOf(name, { id: 1, address: '127.0.0.1' })];
  const isList = Array.isArray(nodes) && nodes.every(isText);
  const entries = isList
    ? nodes.map((address) => [address, address] as const)
    : isRecord(nodes)
      ? Object.entries(nodes)
      : [];
  if (entries.length === 0) refuse(`"nodes" must give each node's address, as in { a: '10.0.0.1', b: '10.0.0.2' }`);
  const peers = entries.map(([nodeName, entry]) => peerOf(nodeName, entry)).sort((a, b) => a.id - b.id);
  for (const [index, peer] of peers.entries()) {
    const before = peers[index - 1];
    if (before === undefined) continue;
    const both = `nodes "${before.name}" and "${peer.name}"`;
    if (before.name === peer.name) refuse(`"nodes" has "${peer.name}" twice`);
    if (before.id === peer.id) refuse(`${both} have the same id, ${peer.id}; give one another, as { id, address }`);
    if (before.addresses.length !== peer.addresses.length) refuse(`${both} need the same number of addresses`);
  }
  return peers;
}

function peerOf(name: string, entry: unknown): EmbeddedPeer {
  const { id = idOf(name), address, ...rest } = isRecord(entry) ? entry : { address: entry };
  const addresses: unknown[] = Array.isArray(address) ? address : [address];
  if (Object.keys(rest).length > 0 || !addresses.every(isText) || !isIntegerUpTo(addresses.length, MAX_LINKS)) {
    refuse(`node "${name}" needs an address, a list of up to ${MAX_LINKS} addresses, or { id, address }`);
  }
  const withPort = addresses.find((one) => one.includes(':') && isIP(one) === 0);
  if (withPort !== undefined) {
    refuse(
      `"${withPort}" is not an address or a host name. All nodes use one port, the option "port"; ` +
        'on one host give them 127.0.0.1, 127.0.0.2 and so on',
    );
  }
  if (!NAME.test(name)) refuse(`the node name ${JSON.stringify(name)} may have only letters, digits and . : _ -`);
  if (!isIntegerUpTo(id, MAX_NODE_ID)) refuse(`the id of node "${name}" must be a number from 1 to ${MAX_NODE_ID}`);
  return { id, name, addresses };
}

/** Not the position in the list: a node must keep its id when others are added or removed. */
function idOf(name: string): number {
  return 1 + (createHash('sha256').update(name).digest().readUInt32BE() % MAX_NODE_ID);
}

/** The contents of a key file are used as they are, so that embedded nodes and daemons can share a ring. */
function keyOf(key: unknown, nodes: readonly EmbeddedPeer[]): Uint8Array | undefined {
  const create = 'create one with "openssl rand -hex 32" and give it to every node';
  const isLocal = nodes.length === 1 || isOnLoopback(nodes);
  if (key === false || (key === undefined && isLocal)) return undefined;
  if (key === undefined)
    refuse(`nodes on a network need a "key": ${create}, or pass "key: false" to send in cleartext`);
  const bytes = typeof key === 'string' ? new TextEncoder().encode(key) : key;
  if (!(bytes instanceof Uint8Array) || bytes.length < MIN_KEY_BYTES) {
    refuse(`"key" must be a string or a Uint8Array of at least ${MIN_KEY_BYTES} bytes: ${create}`);
  }
  if (bytes.length >= KEY_FILE_BYTES) return new Uint8Array(bytes);
  return new Uint8Array(hkdfSync('sha256', bytes, '', 'chorale embedded node key', KEY_FILE_BYTES));
}

function totemOf(totem: unknown): Record<string, string> {
  if (!isRecord(totem)) refuse('"totem" must be an object, such as { host_timeout: 2000 }');
  const entries = Object.entries(totem).map(([name, value]) => {
    if (name === 'key' || name === 'keyfile') refuse(`pass the key as the option "key", not as totem.${name}`);
    if (!isText(value) && typeof value !== 'number') refuse(`totem.${name} must be a string or a number`);
    return [name, String(value)];
  });
  return Object.fromEntries(entries) as Record<string, string>;
}

function checkedSettings<Settings>(settings: Settings): Settings {
  if (!isRecord(settings) || !Object.values(settings).every(isRecord))
    refuse(`"settings" must have an object for each service, such as { orders: { url: 'https://example.com' } }`);
  for (const [service, values] of Object.entries(settings))
    for (const [key, value] of Object.entries(values as object))
      if (typeof value !== 'string') refuse(`settings.${service}.${key} must be a string, and not ${typeof value}`);
  return settings;
}

/** Without this check a key could go unused, or the host's key file be read. */
function checkEncryption(totem: Readonly<Record<string, string>>, hasKey: boolean): void {
  const given = ['secauth', 'crypto_cipher', 'crypto_hash'].filter((name) => name in totem);
  const enabling = given.find((name) => totem[name] !== 'off' && totem[name] !== 'none');
  if (!hasKey && enabling !== undefined) refuse(`totem.${enabling} needs a "key"`);
  if (hasKey && given.length > 0 && enabling === undefined) {
    refuse(`totem.${given[0]} turns encryption off: remove it, or pass "key: false"`);
  }
}

function isLoopback(address: string): boolean {
  return address === '::1' || address === 'localhost' || (isIP(address) === 4 && address.startsWith('127.'));
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}

function isIntegerUpTo(value: unknown, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= max;
}

function refuse(text: string): never {
  throw new ClusterError('INVALID_ARGUMENT', `startNode: ${text}`);
}
