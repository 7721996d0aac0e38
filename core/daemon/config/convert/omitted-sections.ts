import { assignmentsIn, sectionsIn, type Section } from '../directive-tree.js';
import type { Origin, Report } from '../errors.js';

/** Quorum keys that cman also supports. */
export const VOTE_KEYS: readonly string[] = ['expected_votes', 'two_node'];
const NODE_KEYS = ['name', 'nodeid', 'ring0_addr', 'ring1_addr', 'quorum_votes'];
const SECTIONS = ['totem', 'nodelist', 'quorum', 'logging', 'uidgid', 'service', 'system', 'ais', 'cluster'];
const FENCING_NOTE =
  "is not converted, and is left out; write it as <fencedevices> and each node's <fence>, which the manual's page on fencing describes";

/** Warns about corosync.conf settings that have no equivalent in cluster.conf. */
export function warnOfOmittedSections({ items, origin: file }: Section, report: Report): void {
  const leave = (origin: Origin, key: string): void =>
    report.warn({ origin, key }, 'has no equivalent in cluster.conf, and is left out');
  for (const item of items) {
    if (item.kind !== 'section' || SECTIONS.includes(item.name)) continue;
    if (item.name === 'fencing') report.warn({ origin: item.origin, key: item.name }, FENCING_NOTE);
    else leave(item.origin, item.name);
  }
  const quorum = sectionsIn(items, 'quorum').flatMap((section) => section.items);
  warnOfProvider(quorum, file, report);
  for (const item of quorum) {
    const key = item.kind === 'section' ? item.name : item.key;
    if (key !== 'provider' && !VOTE_KEYS.includes(key)) leave(item.origin, `quorum.${key}`);
  }
  const nodes = sectionsIn(items, 'nodelist').flatMap((section) => sectionsIn(section.items, 'node'));
  for (const { key, origin } of nodes.flatMap((node) => assignmentsIn(node.items))) {
    if (!NODE_KEYS.includes(key)) leave(origin, `nodelist.node.${key}`);
  }
}

function warnOfProvider(quorum: Section['items'], file: Origin, report: Report): void {
  const provider = assignmentsIn(quorum).findLast(({ key }) => key === 'provider');
  if (provider?.value === 'quorum_cman') return;
  const at = { origin: provider?.origin ?? file, key: 'quorum.provider', ...(provider && { value: provider.value }) };
  const what = provider === undefined ? 'is missing, so that a node is always quorate' : 'becomes quorum_cman';
  report.warn(at, `${what}: with a cluster.conf cman counts the votes`);
}
