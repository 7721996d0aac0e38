import type { Origin } from '../errors.js';

/** An attribute's value and its location. */
export interface Attribute {
  readonly value: string;
  readonly origin: Origin;
}

/** An element of cluster.conf, from any source, without text and comments. */
export interface ClusterElement {
  readonly name: string;
  readonly origin: Origin;
  /** In document order. */
  readonly attributes: Map<string, Attribute>;
  readonly children: ClusterElement[];
}

export function childrenOf(element: ClusterElement | undefined, name: string): readonly ClusterElement[] {
  return element?.children.filter((child) => child.name === name) ?? [];
}

/** The first element at the end of a path of names. */
export function descendant(element: ClusterElement, ...path: readonly string[]): ClusterElement | undefined {
  return path.reduce<ClusterElement | undefined>((parent, name) => childrenOf(parent, name)[0], element);
}

export function clusterNodesOf(cluster: ClusterElement): readonly ClusterElement[] {
  return childrenOf(cluster, 'clusternodes').flatMap((nodes) => childrenOf(nodes, 'clusternode'));
}

/** Accepts the same words as cman. */
export function isYes(attribute: Attribute | undefined): boolean {
  return attribute !== undefined && /^(?:yes|on)$/i.test(attribute.value);
}

/** Trims attribute values, as cman does. */
export function withTrimmedValues({ attributes, children, ...element }: ClusterElement): ClusterElement {
  const values = [...attributes].map(([key, { value, origin }]) => [key, { value: value.trim(), origin }] as const);
  return { ...element, attributes: new Map(values), children: children.map(withTrimmedValues) };
}
