import { parseNodeIds, isAmong, type NodeIds } from '../../base/node-ids.js';
import { readFields } from './directive-fields.js';
import { SATELLITES_DIRECTIVES } from '../../base/directives/satellites.js';
import type { Origin, Report } from './errors.js';
import type { NodeConfig, SatelliteConfig, SatellitesConfig } from './model.js';
import type { NodeList } from './nodes.js';
import type { KeyIn } from '../../base/directives/index.js';
import type { SectionReader } from './section-reader.js';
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
  service: 'plugins run on ring nodes only, and a satellite uses those of its parent; remove the section',
};
/** The totem keys that a satellite may set. */
const SATELLITE_TOTEM_KEYS = new Set(['totem.version', 'totem.cluster_name', 'totem.config_version']);

/** Reads and checks the `satellites` section of a ring node. */
export function satellitesOf(
  section: SectionReader<'satellites'>,
  { localNode, nodes }: NodeList,
  tokenMs: number,
  ringPorts: readonly number[],
): SatellitesConfig {
  const { store } = section;
  const keyFile = section.file('keyfile', 'FILE');
  const secondKeyFile = section.file('second_keyfile');
  const nodeIds = rangesOf(section, 'nodeids');
  if (!store.has('satellites.nodeids')) section.text('nodeids', '1000-99999');
  const member = nodes.find(({ nodeId }) => isAmong(nodeIds, nodeId));
  if (member !== undefined) {
    const text = `has node id ${member.nodeId}, which belongs to a ring node; choose others for satellites`;
    section.problem('nodeids', text);
  }
  const fields = readFields(SATELLITES_DIRECTIVES, store, 'satellites');
  const { port } = fields;
  if (ringPorts.includes(port)) {
    section.problem('port', `${port} is the port of a link of the ring, on TCP too; choose another`);
  }
  const leaseMs = store.number('satellites.lease') || LEASE_FACTOR * tokenMs;
  const goneMs = store.number('satellites.gone') || Math.ceil(GONE_FACTOR * leaseMs);
  if (leaseMs < 2 * tokenMs) {
    const text = `is less than twice the token timeout (${tokenMs} ms), so that quorum would be lost whenever a node leaves; raise it`;
    section.problem('lease', text);
  }
  if (goneMs < GONE_FACTOR * leaseMs) {
    const text = `has to be 1.5 times the satellite lease (${leaseMs} ms) or more: ${Math.ceil(GONE_FACTOR * leaseMs)}`;
    section.problem('gone', text);
  }
  return {
    keyFile,
    ...(secondKeyFile && { secondKeyFile }),
    nodeIds,
    refused: rangesOf(section, 'refuse'),
    ...fields,
    host: store.string('satellites.listen') ?? localNode.address,
    leaseMs,
    goneMs,
  };
}

/** Reads and checks the `satellite` section. */
export function satelliteOf(section: SectionReader<'satellite'>, nodes: readonly Origin[]): SatelliteConfig {
  const { store, host, report } = section;
  refuseRing(store, nodes, report);
  const keyFile = section.file('keyfile', 'FILE');
  const parents = section.words('parents', 'ADDRESS ...');
  const nodeId = Number(section.text('nodeid', 'NUMBER'));
  const name = store.string('satellite.name') ?? host.hostname;
  if (Buffer.byteLength(name) > NAME_BYTES) section.problem('name', `has more than ${NAME_BYTES} bytes; shorten it`);
  return {
    nodeId,
    name,
    keyFile,
    parents: parents.map((text) => addressOf(section, text)),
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

/** Numbers and ranges of node ids. */
function rangesOf(section: SectionReader<'satellites'>, key: KeyIn<'satellites'>): NodeIds[] {
  return section.words(key).flatMap((word): NodeIds[] => {
    const range = parseNodeIds(word);
    if (range !== undefined) return [range];
    section.problem(key, 'is not a node id or a range of ids, from 1 to 2147483647; write "1000-1999 2005"', word);
    return [];
  });
}

function addressOf(
  section: SectionReader<'satellite'>,
  text: string,
): { readonly host: string; readonly port: number } {
  const isBareIpv6 = text.split(':').length > 2 && !text.startsWith('[');
  const [, host = text, port = `${DEFAULT_PORT}`] = isBareIpv6 ? [] : (/^\[?([^\]]*?)\]?(?::(\d+))?$/.exec(text) ?? []);
  if (host === '' || /[^\w.:%-]/.test(host) || Number(port) < 1 || Number(port) > 65_535) {
    const advice = 'write "10.0.0.1", "n1.example" or "10.0.0.1:5420"';
    section.problem('parents', `is not a valid address of a ring node; ${advice}`, text);
  }
  return { host, port: Number(port) };
}
