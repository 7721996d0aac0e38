import type { ConfigLine, ConfigSection } from '../../base/config-tree.js';
import type { NodeReference, NodeReferences } from '../../host/node-references.js';

/** The places outside the nodelist where the daemon's own directives name a node. */
export const coreReferences: NodeReferences = (file, { nodeId, name, addresses }) => {
  const isId = (word: string): boolean => Number(word) === nodeId;
  const isHost = (word: string): boolean => word === name || addresses.includes(word);
  const having = (path: string, key: string, matches: (word: string) => boolean): NodeReference[] =>
    sectionsAt(file, path)
      .filter((section) => linesOf(section, key).some(({ value }) => matches(unquoted(value))))
      .map((item) => ({ item }));
  const listing = (path: string, key: string, matches: (word: string) => boolean): NodeReference[] =>
    sectionsAt(file, path).flatMap((section) => linesOf(section, key).flatMap((line) => without(line, matches)));
  return [
    ...having('fencing.node', 'name', isHost),
    ...having('fencing.node', 'nodeid', isId),
    ...having('totem.interface.member', 'memberaddr', isHost),
    ...listing('quorum', 'auto_tie_breaker_node', isId),
    ...listing('quorum.device.net', 'tie_breaker', isId),
    ...listing('rings', 'seeds', isHost),
  ];
};

const unquoted = (value: string): string => value.replace(/^(["'])(.*)\1$/, '$2');

function sectionsAt(file: ConfigSection, path: string): ConfigSection[] {
  const inner = ({ items }: ConfigSection, name: string) =>
    items.filter((item): item is ConfigSection => item.kind === 'section' && item.name === name);
  return path.split('.').reduce((outer, name) => outer.flatMap((section) => inner(section, name)), [file]);
}

function linesOf({ items }: ConfigSection, key: string): ConfigLine[] {
  return items.filter((item): item is ConfigLine => item.kind === 'assignment' && item.key === key);
}

function without(item: ConfigLine, matches: (word: string) => boolean): NodeReference[] {
  const words = item.value.split(/\s+/);
  const kept = words.filter((word) => !matches(word));
  if (kept.length === words.length) return [];
  return [kept.length === 0 ? { item } : { item, value: kept.join(' ') }];
}
