import { assignmentsIn, type Assignment, type Section } from '../directive-tree.js';
import type { Place } from '../errors.js';
import { sectionsAt } from '../syntax/tree.js';
import { lineIn, placeOf, remove, set, setDefault, type Translation } from './translation.js';

/** A node of the cluster, with its address on each ring. */
export interface ListedNode {
  readonly name?: string | undefined;
  readonly addresses: readonly Pick<Assignment, 'value' | 'origin'>[];
}

const NO_RRP = 'the redundant ring protocol is not supported';

const numberOf = (ring: Section): string => (lineIn(ring, 'ringnumber') ?? lineIn(ring, 'linknumber'))?.value ?? '0';

/** The `interface` sections, in the order of their numbers. */
export function ringsOf(file: Translation): Section[] {
  return sectionsAt(file.section('totem'), 'interface').sort((a, b) => numberOf(a).localeCompare(numberOf(b)));
}

/**
 * Chooses the transport, and returns the nodes. There are none if they find each other by multicast or broadcast.
 * @param given the nodes that the operator has named, which take the place of the members
 */
export function translateRings(file: Translation, given: readonly ListedNode[]): readonly ListedNode[] {
  const totem = file.section('totem');
  const rings = ringsOf(file);
  const first = rings[0]!;
  const hasGroup = lineIn(first, 'mcastaddr') !== undefined || lineIn(first, 'broadcast')?.value === 'yes';
  setDefault(totem, 'transport', !hasGroup && sectionsAt(first, 'member').length > 0 ? 'udpu' : 'udp');
  const transport = lineIn(totem, 'transport')!;
  if (transport.value === 'udp') for (const ring of rings) ignoreMembers(file, ring);
  const nodes = given.length > 0 ? given : membersOf(file, rings);
  if (nodes.length === 0 && transport.value !== 'udp') {
    const text = `only "udp" finds the nodes by itself; add a "member" section for each node, or ${file.listingAdvice()}`;
    file.report.problem('totem', placeOf('totem', transport), text);
  }
  if (nodes.some(({ addresses }) => addresses.length !== rings.length)) {
    const text = `every node needs one address for each interface section, of which the file has ${rings.length}`;
    file.report.problem('totem', { origin: first.origin, key: 'totem.interface' }, text);
  }
  if (rings.length > 1) replaceRedundantRing(file, rings, nodes.length > 0);
  for (const ring of rings) {
    remove(ring, 'ringnumber');
    if (lineIn(totem, 'transport')!.value !== 'udp') remove(ring, 'mcastaddr', 'broadcast', 'ttl');
  }
  return nodes;
}

/** Corosync 1 ignores them too, so the list may be outdated. */
function ignoreMembers({ report }: Translation, ring: Section): void {
  const [member] = sectionsAt(ring, 'member');
  if (member === undefined) return;
  const text = 'is ignored, because the ring uses multicast or broadcast; remove it, or write "transport: udpu"';
  report.warn({ origin: member.origin, key: 'totem.interface.member' }, text);
  remove(ring, 'member');
}

function membersOf({ report }: Translation, rings: readonly Section[]): ListedNode[] {
  const lists = rings.map((ring) => sectionsAt(ring, 'member').flatMap(({ items }) => assignmentsIn(items)));
  for (const line of lists.flat().filter(({ key }) => key !== 'memberaddr'))
    report.problem('parse', placeOf('totem.interface.member', line), 'a member section may hold "memberaddr" only');
  const length = Math.max(...lists.map((list) => list.length));
  return Array.from({ length }, (_, at) => ({ addresses: lists.flatMap((list) => list[at] ?? []) }));
}

/** Makes each ring a knet link. */
export function useKnetLinks(file: Translation, rings: readonly Section[], at: Place, replacement: string): void {
  const totem = file.section('totem');
  file.replace(at, NO_RRP, replacement);
  set(totem, 'transport', 'knet');
  if (lineIn(totem, 'rrp_mode')?.value === 'active') setDefault(totem, 'link_mode', 'active');
  rings.forEach((ring, link) => set(ring, 'linknumber', link));
}

function replaceRedundantRing(file: Translation, rings: readonly Section[], knowsNodes: boolean): void {
  const totem = file.section('totem');
  const at = { origin: rings[1]!.origin, key: 'totem.interface' };
  if (knowsNodes)
    return useKnetLinks(
      file,
      rings,
      at,
      '"transport: knet" and a nodelist that pairs the addresses of both rings in their order',
    );
  const remedy = `two networks need "transport: knet" and a nodelist: ${file.listingAdvice('ADDRESS0,ADDRESS1')}`;
  if (file.isConversion) file.report.warn(at, `${NO_RRP}, so the converted file has only the first ring; ${remedy}`);
  else file.report.problem('totem', at, `${NO_RRP}; ${remedy}`);
  remove(totem, 'interface', 'rrp_mode');
  totem.items.push(rings[0]!);
}
