import { familyOf, isMulticast, multicastAddressFor, withoutZone } from './addresses.js';
import { readFields } from './directive-fields.js';
import type { KeyIn } from '../../base/directives/index.js';
import { INTERFACE_DIRECTIVES } from '../../base/directives/interface.js';
import type { Place, Report } from './errors.js';
import type { InterfaceConfig, TransportName } from './model.js';
import type { NodeList, RingReading } from './nodes.js';
import type { ConfigStore } from './store.js';

const BROADCAST_ADDRESS = '255.255.255.255';
const LINK_0 = 'totem.interface.0';

/** Reads and checks the interface sections. */
export async function interfaceOf(reading: RingReading, nodes: NodeList): Promise<InterfaceConfig> {
  const { store, transport, report } = reading;
  checkLinks(store, transport, report);
  const set = readFields(INTERFACE_DIRECTIVES, store, LINK_0);
  if (transport !== 'udp') warnUdpOnly(store, report);
  if (transport !== 'udp' && set.ttl !== 1) {
    report.problem('totem', at(store, 'ttl'), 'may only be set with "transport: udp"; remove it');
  }
  if (set.priority > 1) {
    const text = `${transport} has one link, and no priorities; remove the line, or write "knet_link_priority: 1"`;
    report.problem('totem', at(store, 'knet_link_priority'), text);
  }
  const common = {
    bindAddress: nodes.localNode.address,
    bindNetAddr: nodes.localNode.ring0Address,
    ...set,
    broadcast: set.broadcast && transport === 'udp',
  };
  const mcastAddress = await multicastAddress(reading, nodes);
  return transport === 'udp' && mcastAddress !== undefined ? { ...common, mcastAddress } : common;
}

const at = (store: ConfigStore, key: KeyIn<'totem.interface'>): Place => store.placeOf(`${LINK_0}.${key}`);

/** Only knet has links other than 0. With udp, Corosync ignores a further link without bindnetaddr; here it is an error. */
function checkLinks(store: ConfigStore, transport: TransportName, report: Report): void {
  const reported = new Set<string>();
  for (const { entry, origin } of store.under('totem.interface.')) {
    const link = /^totem\.interface\.([0-9]+)\.(.*)$/.exec(entry.path);
    if (link === null || link[1] === '0' || reported.has(link[1]!)) continue;
    reported.add(link[1]!);
    const text = `link ${link[1]!} needs "transport: knet"; ${transport} has link 0 only, so remove the section`;
    report.problem('totem', { origin, key: `totem.interface.${link[2]!}` }, text);
  }
}

function warnUdpOnly(store: ConfigStore, report: Report): void {
  for (const key of ['mcastaddr', 'broadcast'] as const) {
    if (store.has(`${LINK_0}.${key}`)) report.warn(at(store, key), 'is ignored: only "transport: udp" uses it');
  }
}

async function multicastAddress(reading: RingReading, nodes: NodeList): Promise<string | undefined> {
  const { store, transport, ipVersion, resolver, report } = reading;
  const given = store.string(`${LINK_0}.mcastaddr`);
  let address: string | undefined;
  if (given !== undefined) {
    if (await resolver.isForeign({ ...at(store, 'mcastaddr'), value: given }, report)) return given;
    address = (await resolver.one(given, ipVersion))?.address;
    if (address === undefined) {
      const text = `is not an address that totem.ip_version (${ipVersion}) allows; write a multicast address`;
      report.problem('totem', at(store, 'mcastaddr'), text, await resolver.mayResolveLater(given));
      return undefined;
    }
  }
  if (transport !== 'udp') return address;
  if (store.string(`${LINK_0}.broadcast`) === 'yes') {
    if (nodes.family === 6) {
      report.problem('totem', at(store, 'broadcast'), 'needs IPv4 addresses; use a multicast address with IPv6');
    }
    return BROADCAST_ADDRESS;
  }
  if (address !== undefined) {
    checkMulticast(store, address, nodes, report);
    return address;
  }
  const clusterName = store.find('totem.cluster_name')?.entry;
  if (clusterName?.type !== 'str') {
    const origin = store.find('totem.transport')?.origin ?? { file: '', line: 0 };
    const text = 'udp needs a multicast address; set totem.cluster_name, or mcastaddr or broadcast in totem.interface';
    report.missing('totem', 'totem.cluster_name', { origin, key: 'totem.interface.mcastaddr' }, text);
    return undefined;
  }
  const bytes = Buffer.from(clusterName.value, clusterName.isBytes === true ? 'latin1' : 'utf8');
  return multicastAddressFor(bytes, 0, nodes.family);
}

function checkMulticast(store: ConfigStore, address: string, nodes: NodeList, report: Report): void {
  const isFamilyKnown = familyOf(withoutZone(nodes.localNode.address)) !== undefined;
  if (isFamilyKnown && familyOf(address) !== nodes.family) {
    const text = `is not IPv${nodes.family} as the ring's addresses are; write an IPv${nodes.family} multicast address`;
    report.problem('totem', at(store, 'mcastaddr'), text);
  } else if (!isMulticast(address)) {
    const right = nodes.family === 4 ? '224.0.0.0 to 239.255.255.255' : 'ff00::/8';
    report.problem('totem', at(store, 'mcastaddr'), `is not a multicast address; write one of ${right}`);
  }
}
