import { canonicalAddress, familyOf, isHostName, isInNetwork, scopeOf, withoutZone } from './addresses.js';
import { readFields } from './directive-fields.js';
import { RINGS_DIRECTIVES } from '../../base/directives/rings.js';
import type { Origin } from './errors.js';
import type { RingsConfig } from './model.js';
import type { NodeList } from './nodes.js';
import type { SectionReader } from './section-reader.js';

const RING_NAME = /^[\w.-]{1,32}$/;
const MAX_RINGS = 32;
const MAX_SEEDS = 64;
/** An announcement lists the nodes of its ring, and must fit in one packet. */
const MAX_NODES = 64;
const MAX_GROUP_BYTES = 128;
/** The backbone runs on knet, whose packets have 16 bits for a node id. */
const MAX_NODE_ID = 65_535;

/**
 * Reads and checks the `rings` section.
 * @param ringSections where each `ring` section starts
 * @param usedPorts the ports of the ring's links and of the satellite server
 */
export function ringsOf(
  section: SectionReader<'rings'>,
  ringSections: readonly Origin[],
  list: NodeList,
  usedPorts: readonly number[],
): RingsConfig {
  const fields = readFields(RINGS_DIRECTIVES, section.store, 'rings');
  const name = ringName(section, 'name', section.text('name', 'NAME'));
  const taken = [fields.port, fields.port + 1].find((port) => usedPorts.includes(port));
  if (taken !== undefined) {
    section.problem('port', `needs port ${taken}, which the ring or the satellite server uses; choose another`);
  }
  checkNodes(section, list);
  const keyFiles = [section.file('keyfile', 'FILE'), section.file('second_keyfile')].filter(Boolean);
  const address = addressOf(section, list);
  return {
    ...fields,
    name,
    keyFiles,
    wide: wideOf(section),
    ...(address !== undefined && { address }),
    seeds: seedsOf(section, address),
    rings: listedRings(section, ringSections, name),
  };
}

function checkNodes({ origin, report }: SectionReader<'rings'>, { nodes }: NodeList): void {
  const problem = (text: string): void => report.problem('totem', { origin, key: 'rings' }, text);
  const large = nodes.find(({ nodeId }) => nodeId > MAX_NODE_ID);
  if (large !== undefined) {
    problem(`needs node ids up to ${MAX_NODE_ID}, and a node has ${large.nodeId}; give it a smaller "nodeid"`);
  }
  if (nodes.length > MAX_NODES) {
    problem(`allows ${MAX_NODES} nodes in a ring, and the nodelist has ${nodes.length}; divide them into more rings`);
  }
}

/** Sorted and without repetitions, so that equal lists compare equal. */
function wideOf(section: SectionReader<'rings'>): string[] {
  const patterns = section.words('wide', 'GROUP PREFIX*');
  if (patterns.length === 0 && section.store.string('rings.wide')) section.problem('wide', 'names no group');
  for (const pattern of patterns) {
    const prefix = pattern.replace(/\*$/, '');
    if (/^["'#]|["';]$/.test(pattern)) {
      section.problem('wide', 'is not a group name; write the names without quotes, semicolons or comments', pattern);
    } else if (prefix.includes('*')) {
      section.problem('wide', 'may have "*" only at its end, as in "news*"', pattern);
    } else if (Buffer.byteLength(prefix) > MAX_GROUP_BYTES) {
      section.problem('wide', `is longer than a group name, which has at most ${MAX_GROUP_BYTES} bytes`, pattern);
    }
  }
  return [...new Set(patterns)].sort();
}

/** A ring on loopback addresses is a test or a demonstration, and stays off the host's other interfaces. */
function addressOf(section: SectionReader<'rings'>, { localNode, family }: NodeList): string | undefined {
  const text = section.store.string('rings.listen');
  if (text === undefined) {
    if (scopeOf(localNode.address) === 'loopback') return localNode.address;
    return family === 4 ? '0.0.0.0' : '::';
  }
  const [, network = '', prefix] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const bits = { 4: 32, 6: 128, 0: -1 }[familyOf(network) ?? 0];
  if (Number(prefix ?? 0) > bits) {
    section.problem('listen', 'is not an address or a network; write "10.9.0.1" or "10.9.0.0/16"');
    return undefined;
  }
  const own = section.host.localAddresses().map(({ address }) => address);
  if (prefix === undefined) {
    const address = canonicalAddress(network);
    const isLocal = ['0.0.0.0', '::', ...own.map(withoutZone)].includes(withoutZone(address));
    if (!isLocal && scopeOf(address) !== 'loopback' && !section.host.anyHost && !section.host.isStarting) {
      section.problem('listen', 'is not an address of this host; in a file that nodes share, write "NETWORK/PREFIX"');
    }
    return address;
  }
  return addressIn(text, [localNode.address, ...own]);
}

/** The first of the addresses that is in the network of `rings.listen`. */
export function addressIn(listen: string, addresses: readonly string[]): string | undefined {
  const [network, prefix] = listen.split('/');
  return addresses.find((address) => isInNetwork(address, network!, Number(prefix)));
}

function seedsOf(section: SectionReader<'rings'>, own: string | undefined): string[] {
  const seeds = section.words('seed');
  if (seeds.length > MAX_SEEDS)
    section.problem('seed', `has more than ${MAX_SEEDS} hosts; two of each ring are enough`);
  for (const seed of seeds) {
    const family = familyOf(seed);
    if (family === undefined ? !isHostName(seed) : scopeOf(seed) === 'unassignable') {
      section.problem('seed', 'is not a host name or the address of a host; all rings use the port rings.port', seed);
    } else if (family !== undefined && own !== undefined && family !== familyOf(own)) {
      section.problem(
        'seed',
        `is an IPv${family} address, unlike ${own}, on which this node listens; set rings.listen`,
        seed,
      );
    } else if (family && own && scopeOf(own) === 'loopback' && scopeOf(seed) !== 'loopback') {
      section.problem('seed', `cannot be reached from the loopback address ${own}; set rings.listen`, seed);
    }
  }
  return [...new Set(seeds.map(canonicalAddress))];
}

function listedRings(section: SectionReader<'rings'>, sections: readonly Origin[], own: string): RingsConfig['rings'] {
  const { store, report } = section;
  const problem = (origin: Origin, text: string): void => report.problem('totem', { origin, key: 'rings.ring' }, text);
  const rings: { name: string; votes: number }[] = [];
  for (const [position, origin] of sections.entries()) {
    const name = ringName(section, `ring.${position}.name`, store.string(`rings.ring.${position}.name`) ?? '');
    if (name === '') problem(origin, 'needs "name: NAME"');
    else if (rings.some((ring) => ring.name === name)) problem(origin, `repeats the ring "${name}"; remove one`);
    rings.push({ name, votes: store.number(`rings.ring.${position}.votes`) ?? 1 });
  }
  const [first] = sections;
  if (first === undefined) return [];
  if (own !== '' && !rings.some(({ name }) => name === own)) {
    problem(first, `lacks this ring; add "ring { name: ${own} }"`);
  }
  if (rings.length > MAX_RINGS) problem(first, `lists ${rings.length} rings; the limit is ${MAX_RINGS}`);
  if (rings.every(({ votes }) => votes === 0)) problem(first, 'gives no ring a vote');
  return rings;
}

function ringName(section: SectionReader<'rings'>, key: 'name' | `ring.${number}.name`, name: string): string {
  if (name !== '' && !RING_NAME.test(name)) {
    section.problem(key, 'is not a ring name; use up to 32 letters, digits, dots, hyphens and underscores');
  }
  return name;
}
