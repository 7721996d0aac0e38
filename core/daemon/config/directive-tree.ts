import type { Origin } from './errors.js';

/** One `key: value`. */
export interface Assignment {
  readonly kind: 'assignment';
  readonly key: string;
  readonly value: string;
  /** The line was not UTF-8, and was decoded as Latin-1. */
  readonly isBytes?: true;
  readonly origin: Origin;
}

/** A section and what it holds, in the order it was written. Sections of one name may repeat. */
export interface Section {
  readonly kind: 'section';
  /** Empty for the whole file. */
  readonly name: string;
  readonly origin: Origin;
  /** The line of its `}`, if it was parsed and has one. */
  lastLine?: number;
  /** A `service` that is loaded by default, or the `nodelist` of a node that knows only itself. */
  readonly isImplied?: true;
  /** Of a whole file that was translated: the original, whose keys programs still expect in cmap. */
  readonly written?: Section;
  readonly items: (Assignment | Section)[];
}

/** A synthesized assignment; `origin` is the source of its value. */
export function assignment(key: string, value: string | number, origin: Origin): Assignment {
  return { kind: 'assignment', key, value: `${value}`, origin };
}

/** A synthesized section. */
export function section(name: string, origin: Origin, items: readonly (Assignment | Section)[]): Section {
  return { kind: 'section', name, origin, items: [...items] };
}

export function sectionsIn(items: Section['items'], name: string): Section[] {
  return items.filter((item): item is Section => item.kind === 'section' && item.name === name);
}

export function assignmentsIn(items: Section['items']): Assignment[] {
  return items.filter((item) => item.kind === 'assignment');
}

/** The longest path of a key, in bytes (Corosync's ICMAP_KEYNAME_MAXLEN - 1). */
export const MAX_PATH_BYTES = 254;

/** Appends a name to a path of sections. */
export function joinPath(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`;
}
