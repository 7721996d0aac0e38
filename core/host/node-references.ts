/** A `key: value` line of corosync.conf. */
export interface ConfigLine {
  readonly kind: 'assignment';
  readonly key: string;
  readonly value: string;
}

/** A section of corosync.conf, or the whole file. */
export interface ConfigSection {
  readonly kind: 'section';
  readonly name: string;
  readonly items: readonly (ConfigLine | ConfigSection)[];
}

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
