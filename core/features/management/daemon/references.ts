import type { ConfigLine } from '../../../base/config-tree.js';
import { canonicalAddress } from '../../../daemon/config/addresses.js';
import type { DirectivePath } from '../../../base/directives/index.js';
import { wordsOf } from '../../../daemon/config/section-reader.js';
import { directiveLines, linesIn, sectionsAt } from '../../../daemon/config/syntax/tree.js';
import { visibleWord } from '../../../platform/text/invisible.js';
import type { NodeReference, NodeReferences } from '../../../host/contract/node-references.js';

type Matches = (word: string) => boolean;

/** The places outside the nodelist where the daemon's own directives name a node. */
export const coreReferences: NodeReferences = (file, { nodeId, name, addresses }) => {
  const hosts = name === undefined ? addresses : [name, ...addresses];
  const isId: Matches = (word) => Number(word) === nodeId;
  const isHost: Matches = (word) => hosts.includes(word);
  const isSeed: Matches = (word) => hosts.some((host) => asResolved(host) === asResolved(word));
  const having = (path: string, key: string, matches: Matches): NodeReference[] =>
    sectionsAt(file, path)
      .filter((section) => linesIn(section, key).some(({ value }) => matches(unquoted(visibleWord(value)))))
      .map((item) => ({ item }));
  const listing = (path: DirectivePath, matches: Matches, split = (value: string) => value.split(/\s+/)) =>
    directiveLines(file, path).flatMap((line) => without(line, split(line.value), matches));
  return [
    ...having('fencing.node', 'name', isHost),
    ...having('fencing.node', 'nodeid', isId),
    ...having('totem.interface.member', 'memberaddr', isHost),
    ...listing('quorum.auto_tie_breaker_node', isId),
    ...listing('quorum.device.net.tie_breaker', isId),
    ...listing('rings.seed', isSeed, wordsOf),
  ];
};

const unquoted = (value: string): string => value.replace(/^(["'])(.*)\1$/, '$2');
const asResolved = (host: string): string => canonicalAddress(host).toLowerCase();

function without(item: ConfigLine, words: readonly string[], matches: Matches): NodeReference[] {
  const kept = words.filter((word) => !matches(word));
  if (kept.length === words.length) return [];
  const value = kept.join(' ').trim();
  return [value === '' ? { item } : { item, value }];
}
