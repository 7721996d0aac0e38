import type { Section } from '../directive-tree.js';
import { isSection, nearestSection } from '../../../base/directives/index.js';
import { itemsBelow, sectionsAt } from '../syntax/tree.js';

/**
 * Whether a file describes its ring as openais and Corosync 1 do: by a network or by members, and without a nodelist. A misspelled or
 * misplaced nodelist counts as one, because the node would otherwise form a cluster of its own.
 */
export function isOpenaisFile(root: Section): boolean {
  const keys = sectionsAt(root, 'totem.interface').flatMap(itemsBelow);
  if (!keys.some((item) => item.kind === 'assignment' && /bindnetaddr|memberaddr/.test(item.key))) return false;
  const sections = root.items.flatMap((item) => (item.kind === 'section' ? item.name : []));
  const meant = sections.map((name) => (isSection(name) ? name : nearestSection(name)));
  if (meant.includes('nodelist') || meant.includes('satellite')) return false;
  return !itemsBelow(root).some((item) => item.kind === 'assignment' && /^ring\d_addr$/.test(item.key));
}
