import type { Section } from '../directive-tree.js';
import { isOwnCipher } from '../encryption.js';
import { isSection, nearestSection } from '../../../base/directives/index.js';
import { directiveWord, itemsBelow, sectionsAt, wordIn } from '../syntax/tree.js';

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

/**
 * Whether a file with a nodelist has settings that only Corosync 2 honours. Leftovers such as `ringnumber` do not count, because many
 * clusters run such a file on knet.
 */
export function isCorosync2File(root: Section): boolean {
  const nodes = sectionsAt(root, 'nodelist.node');
  const transport = directiveWord(root, 'totem.transport');
  const cipher = directiveWord(root, 'totem.crypto_cipher');
  const hash = directiveWord(root, 'totem.crypto_hash');
  if (nodes.length === 0 || transport === 'knet' || isOwnCipher(cipher ?? '')) return false;
  if (cipher === '3des' || sectionsAt(root, 'qb').length > 0) return true;
  if (transport === undefined)
    return (
      sectionsAt(root, 'totem.interface').some((ring) => wordIn(ring, 'ringnumber') !== undefined) &&
      nodes.some((node) => wordIn(node, 'nodeid') === undefined)
    );
  const isEncrypted = directiveWord(root, 'totem.secauth') === 'on' && (cipher === undefined || hash === undefined);
  return (
    isEncrypted ||
    [cipher, hash].some((word) => word !== undefined && word !== 'none') ||
    nodes.some((node) => wordIn(node, 'ring1_addr') !== undefined)
  );
}
