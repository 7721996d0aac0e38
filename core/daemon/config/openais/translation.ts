import { assignment, assignmentsIn, joinPath, section, type Assignment, type Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Place, Report } from '../errors.js';
import { sectionsAt } from '../syntax/tree.js';
import { visibleWord } from '../../../platform/text/invisible.js';

/** The last line with this key, without the invisible characters that the daemon ignores. */
export function lineIn({ items }: Section, key: string): Assignment | undefined {
  const line = assignmentsIn(items).findLast((one) => visibleWord(one.key) === key);
  return line && { ...line, key, value: visibleWord(line.value) };
}

/** Removes the lines and sections with these names. */
export function remove({ items }: Section, ...names: string[]): void {
  const kept = items.filter((item) => !names.includes(visibleWord(item.kind === 'section' ? item.name : item.key)));
  items.length = 0;
  for (const item of kept) items.push(item);
}

export function set(parent: Section, key: string, value: string | number): void {
  const { origin } = lineIn(parent, key) ?? parent;
  remove(parent, key);
  parent.items.push(assignment(key, value, origin));
}

export function setDefault(parent: Section, key: string, value: string | number): void {
  if (lineIn(parent, key) === undefined) set(parent, key, value);
}

export const placeOf = (path: string, line: Assignment): Place => ({ ...line, key: joinPath(path, line.key) });

/** A copy of a file of openais or Corosync 1, which is rewritten step by step with today's directives. */
export class Translation {
  readonly root: Section;

  /** @param isConversion the result is for `chorale config convert`, so it may differ in meaning, and must suit every node */
  constructor(
    written: Section,
    readonly host: Environment,
    readonly report: Report,
    readonly isConversion: boolean,
  ) {
    this.root = structuredClone(written);
  }

  /** The top-level section with this name. Several are merged, and a missing one is added. */
  section(name: string): Section {
    const all = sectionsAt(this.root, name);
    if (all.length === 1) return all[0]!;
    const merged = section(
      name,
      (all[0] ?? this.root).origin,
      all.flatMap(({ items }) => items),
    );
    remove(this.root, name);
    this.root.items.push(merged);
    return merged;
  }

  /** The file without the sections that have become empty. */
  result(): Section {
    const { root } = this;
    return { ...root, items: root.items.filter((item) => item.kind === 'assignment' || item.items.length > 0) };
  }

  /** Reports a setting that cannot be honoured. The caller writes the replacement, which only a conversion may use. */
  replace(at: Place, cause: string, replacement: string): void {
    if (this.isConversion) return this.report.warn(at, `${cause}; the converted file has ${replacement}`);
    this.report.problem('totem', at, `${cause}; every node needs ${replacement}, which "${this.command()}" writes`);
  }

  /** The remedy for a setting whose replacement needs the addresses of all nodes. */
  listingAdvice(addresses = 'ADDRESS'): string {
    return `run "${this.command(` --node NAME=${addresses}`)}", with one --node for each node`;
  }

  command(options = ''): string {
    return `chorale config convert ${this.root.origin.file}${options}`;
  }
}
