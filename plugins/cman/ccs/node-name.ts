import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { attributeOf } from './query.js';

export interface NamedNode {
  readonly name: string;
  /** Its `altname` elements: its names in other networks. */
  readonly others: readonly string[];
}

export function nodesOf(root: ClusterElement): readonly NamedNode[] {
  const nodes = childrenOf(childrenOf([root], 'clusternodes'), 'clusternode');
  return nodes.flatMap((node) => {
    const name = attributeOf(node, 'name');
    const others = childrenOf([node], 'altname').flatMap((other) => attributeOf(other, 'name') ?? []);
    return name === undefined ? [] : [{ name, others }];
  });
}

/**
 * Resolves a node name or altname, with or without a domain, to the node's name in cluster.conf. A rule that matches several nodes is
 * skipped, so that the wrong node is never fenced.
 */
export function nodeCalled(root: ClusterElement, called: string): string | undefined {
  const wanted = called.toLowerCase();
  const host = hostOf(wanted);
  const ways: readonly ((node: NamedNode) => boolean)[] = [
    ({ name }) => name === called,
    ({ name, others }) => [name, ...others].some((one) => one.toLowerCase() === wanted),
    ({ name }) => name.toLowerCase() === host,
    ({ name, others }) => [name, ...others].some((one) => hostOf(one.toLowerCase()) === host),
  ];
  for (const way of ways) {
    const [found, ...more] = new Set(
      nodesOf(root)
        .filter(way)
        .map(({ name }) => name),
    );
    if (found !== undefined && more.length === 0) return found;
  }
  return undefined;
}

/** Strips the domain, except from an IP address. */
function hostOf(name: string): string {
  return /^[\d.]+$|:/.test(name) ? name : name.replace(/\..*$/, '');
}
