import { resolve } from 'node:path';
import { parseNodeIds, isAmong } from '../base/node-ids.js';
import type { NodeIds } from '../base/node-ids.js';
import { readFields } from './directives/fields.js';
import { SATELLITES_DIRECTIVES } from './directives/satellites.js';
import type { Environment } from './environment.js';
import type { Origin, Place, Report } from './errors.js';
import type { NodeConfig, SatelliteConfig, SatellitesConfig } from './model.js';
import type { NodeList } from './nodes.js';
import { ConfigStore } from './store.js';

const DEFAULT_PORT = readFields(SATELLITES_DIRECTIVES, new ConfigStore(), 'satellites').port;
/** The default lease, as a multiple of the token timeout. */
const LEASE_FACTOR = 3;
/** A multiple of the lease, so that a satellite loses quorum before the cluster declares it gone, despite clock drift. */
const GONE_FACTOR = 1.5;
const NAME_BYTES = 64;
/** A satellite's local services run on a single-node ring. */
const OWN_ADDRESS = '127.0.0.1';
/** Sections that a satellite must not have. */
const RING_ONLY_SECTIONS: Readonly<Record<string, string>> = {
  nodelist: 'a satellite is not a ring member; remove the nodelist, or the satellite section',
  quorum: 'a satellite gets quorum from its parent; remove the section',
  satellites: 'only ring nodes accept satellites; remove the section',
  rings: 'only ring nodes join other rings; remove the section',
  service: 'plugins run on ring nodes only in this version; remove the section',
};
/** The totem keys that a satellite may set. */
const SATELLITE_TOTEM_KEYS = new Set(['totem.version', 'totem.cluster_name', 'totem.config_version']);

/** Reads and checks the `satellites` section of a ring node. */
export function satellitesOf(
  store: ConfigStore,
  section: Origin | undefined,
  { localNode, nodes }: NodeList,
  tokenMs: number,
  ringPorts: readonly number[],
  environment: Pick<Environment, 'workingDirectory'>,
  report: Report,
): SatellitesConfig | undefined {
  if (section === undefined) return undefined;
  const place = (key: string): Place => placeOf(store, `satellites.${key}`, section);
  const keyFile = required(store, 'satellites.keyfile', section, 'FILE', report);
  const nodeIds = rangesOf(store, 'nodeids', section, report);
  if (!store.has('satellites.nodeids')) required(store, 'satellites.nodeids', section, '1000-99999', report);
  const member = nodes.find(({ nodeId }) => isAmong(nodeIds, nodeId));
  if (member !== undefined) {
    const text = `has node id ${member.nodeId}, which belongs to a ring node; choose others for satellites`;
    report.problem('totem', place('nodeids'), text);
  }
  const { limit, tailMiB, port, beatMs } = readFields(SATELLITES_DIRECTIVES, store, 'satellites');
  if (ringPorts.includes(port)) {
    report.problem('totem', place('port'), `${port} is the port of a link of the ring, on TCP too; choose another`);
  }
  const leaseMs = store.number('satellites.lease') || LEASE_FACTOR * tokenMs;
  const goneMs = store.number('satellites.gone') || Math.ceil(GONE_FACTOR * leaseMs);
  if (leaseMs < 2 * tokenMs) {
    const text = `is less than twice the token timeout (${tokenMs} ms), so that quorum would be lost whenever a node leaves; raise it`;
    report.problem('totem', place('lease'), text);
  }
  if (goneMs < GONE_FACTOR * leaseMs) {
    const text = `has to be 1.5 times the satellite lease (${leaseMs} ms) or more: ${Math.ceil(GONE_FACTOR * leaseMs)}`;
    report.problem('totem', place('gone'), text);
  }
  return {
    keyFile: resolve(environment.workingDirectory, keyFile ?? ''),
    nodeIds,
    refused: rangesOf(store, 'refuse', section, report),
    limit,
    tailMiB,
    host: store.string('satellites.listen') ?? localNode.address,
    port,
    beatMs,
    leaseMs,
    goneMs,
  };
}

/** Reads and checks the `satellite` section. */
export function satelliteOf(
  store: ConfigStore,
  section: Origin,
  nodes: readonly Origin[],
  environment: Environment,
  report: Report,
): SatelliteConfig {
  refuseRing(store, nodes, report);
  const keyFile = required(store, 'satellite.keyfile', section, 'FILE', report) ?? '';
  const parents = (required(store, 'satellite.parents', section, 'ADDRESS ...', report) ?? '')
    .split(/[\s,]+/)
    .filter(Boolean);
  if (!store.has('satellite.nodeid')) required(store, 'satellite.nodeid', section, 'NUMBER', report);
  const name = store.string('satellite.name') ?? environment.hostname;
  if (Buffer.byteLength(name) > NAME_BYTES) {
    report.problem('totem', placeOf(store, 'satellite.name', section), `has more than ${NAME_BYTES} bytes; shorten it`);
  }
  return {
    nodeId: store.number('satellite.nodeid') ?? 0,
    name,
    keyFile: resolve(environment.workingDirectory, keyFile),
    parents: parents.map((text) => addressOf(text, store, section, report)),
    prefers: store.string('satellite.prefer') === 'yes',
  };
}

/** The nodelist for a satellite's local services, which contains only the satellite. */
export function satelliteNodeList({ nodeId, name }: SatelliteConfig): NodeList {
  const localNode: NodeConfig = {
    position: 0,
    nodeId,
    name,
    ring0Address: OWN_ADDRESS,
    address: OWN_ADDRESS,
    votes: 0,
  };
  return { nodes: [localNode], localNode, family: 4, links: [0] };
}

function refuseRing(store: ConfigStore, nodes: readonly Origin[], report: Report): void {
  for (const [name, text] of Object.entries(RING_ONLY_SECTIONS)) {
    const [first] = store.under(`${name}.`);
    const origin = name === 'nodelist' ? nodes[0] : first?.origin;
    if (origin !== undefined) report.problem('totem', { origin, key: name }, text);
  }
  for (const { entry, origin } of store.under('totem.')) {
    if (SATELLITE_TOTEM_KEYS.has(entry.path)) continue;
    report.problem(
      'totem',
      { origin, key: entry.path },
      'is a ring setting, which a satellite gets from its parent; remove it',
    );
  }
  const recorder = store.find('system.flight_recorder');
  if (recorder !== undefined && recorder.entry.value !== 'no') {
    const text = 'cannot record a satellite in this version; remove it';
    report.problem('totem', { origin: recorder.origin, key: 'system.flight_recorder' }, text);
  }
}

function required(
  store: ConfigStore,
  path: string,
  section: Origin,
  example: string,
  report: Report,
): string | undefined {
  const value = store.string(path);
  if (value !== undefined && value !== '') return value;
  const [name, key] = path.split('.');
  const text = `the ${name} section needs "${key}: ${example}"`;
  report.missing('totem', path, { origin: section, key: name! }, text);
  return undefined;
}

/** Numbers and ranges of node ids. */
function rangesOf(store: ConfigStore, key: string, section: Origin, report: Report): NodeIds[] {
  const words = (store.string(`satellites.${key}`) ?? '').split(/[\s,]+/).filter(Boolean);
  return words.flatMap((word): NodeIds[] => {
    const range = parseNodeIds(word);
    if (range !== undefined) return [range];
    const at = { ...placeOf(store, `satellites.${key}`, section), value: word };
    report.problem('totem', at, 'is not a node id or a range of ids, from 1 to 2147483647; write "1000-1999 2005"');
    return [];
  });
}

function addressOf(
  text: string,
  store: ConfigStore,
  section: Origin,
  report: Report,
): { readonly host: string; readonly port: number } {
  const isBareIpv6 = text.split(':').length > 2 && !text.startsWith('[');
  const [, host = text, port = `${DEFAULT_PORT}`] = isBareIpv6 ? [] : (/^\[?([^\]]*?)\]?(?::(\d+))?$/.exec(text) ?? []);
  if (host === '' || /[^\w.:%-]/.test(host) || Number(port) < 1 || Number(port) > 65_535) {
    const at = { ...placeOf(store, 'satellite.parents', section), value: text };
    report.problem(
      'totem',
      at,
      'is not a valid address of a ring node; write "10.0.0.1", "n1.example" or "10.0.0.1:5420"',
    );
  }
  return { host, port: Number(port) };
}

function placeOf(store: ConfigStore, path: string, section: Origin): Place {
  const stored = store.find(path);
  if (stored === undefined) return { origin: section, key: path };
  return { origin: stored.origin, key: path, value: String(stored.entry.value) };
}
