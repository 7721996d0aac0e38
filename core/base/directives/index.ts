import { ACCESS_DIRECTIVES } from './access.js';
import { AIS_DIRECTIVES, AIS_QUORUM_DIRECTIVES } from './ais.js';
import { BUDGET_DIRECTIVES } from './budget.js';
import { tableOf, type Directive } from './directive.js';
import { INTERFACE_DIRECTIVES } from './interface.js';
import { LOGGING_DIRECTIVES } from './logging.js';
import { FREE_SECTIONS, OTHER_DIRECTIVES } from './other.js';
import { RINGS_DIRECTIVES } from './rings.js';
import { SATELLITES_DIRECTIVES, SATELLITE_DIRECTIVES } from './satellites.js';
import { SYSTEM_DIRECTIVES } from './system.js';
import { TOTEM_DIRECTIVES } from './totem.js';
import { nearest, normalizeName } from '../nearest.js';

export type { Directive } from './directive.js';

/** Every directive of Corosync 3.1.7 and Chorale's own. */
export const DIRECTIVES = tableOf([
  ...TOTEM_DIRECTIVES,
  ...INTERFACE_DIRECTIVES,
  ...OTHER_DIRECTIVES,
  ...SYSTEM_DIRECTIVES,
  ...LOGGING_DIRECTIVES,
  ...SATELLITES_DIRECTIVES,
  ...SATELLITE_DIRECTIVES,
  ...RINGS_DIRECTIVES,
  ...BUDGET_DIRECTIVES,
  ...AIS_QUORUM_DIRECTIVES,
  ...AIS_DIRECTIVES,
  ...ACCESS_DIRECTIVES,
]);

/** The path of a directive, such as `totem.token`. It includes the keys of corosync-qdevice that Chorale reads. */
export type DirectivePath =
  | (typeof DIRECTIVES)[number]['path']
  | `quorum.device.net.${'algorithm' | 'tie_breaker'}`
  | `quorum.device.heuristics.${'mode' | 'sync_timeout'}`;

/** The keys of the directives in a section. */
export type KeyIn<Section extends string, Path = DirectivePath> = Path extends `${Section}.${infer Key}` ? Key : never;

type Numbered<Section extends string> = `${Section}.${number}.${KeyIn<Section>}`;

/** The cmap key of a directive. Sections that repeat have their number or name in it. */
export type DirectiveKey =
  | DirectivePath
  | Numbered<'nodelist.node'>
  | Numbered<'totem.interface'>
  | Numbered<'rings.ring'>
  | Numbered<'service'>
  | `logging.logger_subsys.${string}.${KeyIn<'logging.logger_subsys'>}`
  | 'nodelist.local_node_pos';

const byPath = new Map<string, Directive>(DIRECTIVES.map((directive) => [directive.path, directive]));
const withWildcard = DIRECTIVES.filter(({ path }) => path.includes('*'));

/** In `pattern`, `*` stands for one name. */
function matches(pattern: string, path: string): boolean {
  const [known, names] = [pattern.split('.'), path.split('.')];
  return known.length === names.length && known.every((name, index) => name === '*' || name === names[index]);
}

/** Looks up a directive by its dotted path. */
export function findDirective(path: string): Directive | undefined {
  return byPath.get(path) ?? withWildcard.find((directive) => matches(directive.path, path));
}

/** Every section that has directives, by its dotted path. */
const SECTIONS = [...new Set(DIRECTIVES.flatMap(({ path }) => parentsOf(path)))];

function parentsOf(path: string): string[] {
  const names = path.split('.').slice(0, -1);
  return names.map((_name, index) => names.slice(0, index + 1).join('.'));
}

/** Whether the path is a known section, or one that is free for other programs. */
export function isSection(path: string): boolean {
  return isInFreeSection(`${path}.`) || SECTIONS.some((section) => matches(section, path));
}

export function isInFreeSection(path: string): boolean {
  return FREE_SECTIONS.some((section) => path.startsWith(`${section}.`));
}

/** The known section that a misspelled path most likely means. */
export function nearestSection(path: string): string | undefined {
  return sameNormalized(path, SECTIONS) ?? sameName(path, SECTIONS) ?? nearest(path, SECTIONS, path.length < 6 ? 1 : 2);
}

const SUPPORTED = DIRECTIVES.filter(({ status }) => status === 'supported').map(({ path }) => path);
/** Paths of all directives, supported ones first so that suggestions prefer them. */
const PATHS = [...new Set([...SUPPORTED, ...DIRECTIVES.map(({ path }) => path)])];

/**
 * The directive that a misspelled path most likely means. In order of preference: the same path apart from case and separators; the
 * same key in an enclosing section; a longer key in the same section; the same key in another section; the nearest by edit distance,
 * within a limit that depends on the length.
 */
export function nearestDirective(path: string): string | undefined {
  const section = sectionOf(path);
  const inKnown = section === '' || isSection(section);
  return (
    sameNormalized(path, PATHS) ??
    inEnclosingSection(path, section) ??
    (inKnown
      ? (longerName(path, section) ?? sameName(path, PATHS) ?? mistypedName(path, section))
      : nearest(path, PATHS, Math.min(3, Math.floor(path.length / 4))))
  );
}

function mistypedName(path: string, section: string): string | undefined {
  const neighbours = PATHS.filter((candidate) => sectionOf(candidate) === section);
  return nearest(path, neighbours, nameOf(path).length < 5 ? 1 : 2);
}

/** The same key in an enclosing section. */
function inEnclosingSection(path: string, section: string): string | undefined {
  return parentsOf(section)
    .map((parent) => `${parent}.${nameOf(path)}`)
    .find((candidate) => byPath.has(candidate));
}

/** `quorum_votes` for `votes`, `cluster_name` for `name`. */
function longerName(path: string, section: string): string | undefined {
  const name = normalizeName(nameOf(path));
  if (name.length < 2 || section === '') return undefined;
  return SUPPORTED.find(
    (candidate) => sectionOf(candidate) === section && normalizeName(nameOf(candidate)).includes(name),
  );
}

const nameOf = (path: string): string => path.slice(path.lastIndexOf('.') + 1);
const sectionOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('.')));

function sameNormalized(path: string, paths: readonly string[]): string | undefined {
  const letters = normalizeName(path);
  return paths.find((candidate) => normalizeName(candidate) === letters);
}

/** The first path that ends in the same name; the tables list the common directives first. */
function sameName(path: string, paths: readonly string[]): string | undefined {
  const name = normalizeName(nameOf(path));
  return paths.find((candidate) => normalizeName(nameOf(candidate)) === name);
}
