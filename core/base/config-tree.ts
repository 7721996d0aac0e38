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

/** A line with its place in the file. */
export interface ParsedLine extends ConfigLine {
  readonly origin: { readonly line: number };
}

/** A section with its place in the file. */
export interface ParsedSection extends ConfigSection {
  readonly origin: { readonly line: number };
  /** The line of its `}`. Missing for the whole file, and for a section that is never closed. */
  readonly lastLine?: number;
  readonly items: readonly (ParsedLine | ParsedSection)[];
}
