import type { ConfigLine, ConfigSection } from '../../base/config-tree.js';

/** A line or section that names a removed node. It is deleted, unless the line gets another `value`. */
export interface NodeReference {
  readonly item: ConfigLine | ConfigSection;
  readonly value?: string;
}

/** Finds what must change in the file when a node is removed. Every node must get the same result. */
export type NodeReferences = (
  file: ConfigSection,
  node: { readonly nodeId: number; readonly name: string | undefined; readonly addresses: readonly string[] },
) => readonly NodeReference[];
