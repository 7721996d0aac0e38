import { readFileSync } from 'node:fs';
import { TEST_FILE, cpusOf, kindOf, testFilesOf, type Kind, type Unit } from '../long/runner/units.js';
import { listsAffectedBy, mutationLists } from '../mutations/lists.js';

const SYSTEM = 'spec-tests/system';
/** The tests of the sources that have no folder of their own in spec-tests. The files at the top count as packaging. */
const WITHOUT_MIRROR: Readonly<Record<string, readonly string[]>> = {
  bench: ['system/bench'],
  packaging: ['system/install', 'system/docs'],
  'native/src': ['core/totem/net', 'core/daemon', 'core/replication/storage'],
  'core/platform': ['core/totem/net', 'core/daemon', 'core/replication/storage'],
  'core/roles': ['core/daemon', 'core/cli', 'system/whole'],
  'core/migrations': ['system/released', 'core/features/cluster-map', 'core/daemon/state'],
};
const MUTATIONS = 'spec-tests/system/sim/mutations.sim.ts';
const UPGRADE = 'spec-tests/system/released/rolling-upgrade.lab.ts';
/** These files decide what a node sends to the nodes of earlier releases. */
const PROTOCOL = /^(core|plugins)\/.*(\.proto|\/rules\.ts|\/features\.ts)$/;
/** Estimates, until a unit has passed once. */
const MINUTES = { quick: 1, file: 0.3, mutations: 0.15 };

export interface Selection {
  readonly quick: Unit;
  /** The changed tests, the mutations of the changed sources and lists, and an upgrade if a protocol has changed. */
  readonly direct: readonly Unit[];
  /** The other tests of the changed folders. */
  readonly related: readonly Unit[];
  /** The long suites of the changed folders, which are only named. */
  readonly long: readonly string[];
}

/** Selects the tests of the working directory for these changed files, which may have been deleted. */
export function select(changed: readonly string[]): Selection {
  const lists = mutationLists();
  const all = testFilesOf('.');
  const sources = changed.filter((file) => !TEST_FILE.test(file));
  const concerned = new Set(sources.flatMap((file) => relatedTo(file, all)));
  const hasProtocol = changed.some((file) => PROTOCOL.test(file));
  const isDirect = (test: string): boolean => changed.includes(test) || (hasProtocol && test === UPGRADE);
  const tests = all.filter((test) => isDirect(test) || concerned.has(test));
  const short = tests.filter((test) => !test.endsWith('.long.ts'));
  const mutated = changed.flatMap((source) => {
    const minutes = MINUTES.mutations * listsAffectedBy(source, lists).length;
    const unit = unitOf(`${source}:mutations`, MUTATIONS, 'simulation', minutes, { CHORALE_MUTATED_FILE: source });
    return minutes === 0 ? [] : unit;
  });
  return {
    quick: unitOf('quick-tests', undefined, 'alone', MINUTES.quick, { CHORALE_TIERS: 'test' }),
    direct: [...short.filter(isDirect).flatMap(unlessQuick), ...mutated],
    related: short.filter((test) => !isDirect(test) && test !== MUTATIONS).flatMap(unlessQuick),
    long: tests.filter((test) => test.endsWith('.long.ts')),
  };
}

/**
 * The tests that concern a changed file. Imports cannot select them, because nearly every test imports a whole node. So they are those of
 * the nearest folder that mirrors the file's, and those elsewhere that have its name as words of their path.
 */
function relatedTo(file: string, tests: readonly string[]): string[] {
  const below = (folder: string): string[] => tests.filter((test) => test.startsWith(`${folder}/`));
  if (file.endsWith('.md')) return below(`${SYSTEM}/docs`);
  const [top = 'packaging', ...folders] = file.split('/').slice(0, -1);
  const listed = WITHOUT_MIRROR[top] ?? WITHOUT_MIRROR[`${top}/${folders[0]}`];
  if (listed !== undefined) return listed.flatMap((folder) => below(`spec-tests/${folder}`));

  const isSource = top === 'core' || top === 'plugins';
  const mirror = isSource ? `spec-tests/${top}` : top;
  const testsAt = (depth: number): string[] => below([mirror, ...folders.slice(0, depth)].join('/'));
  let depth = folders.length;
  while (depth > 1 && testsAt(depth).length === 0) depth--;
  const words = (text: string): string => `/${text.replace(/[-.]/g, '/')}/`;
  const named = tests.filter((test) => words(test).includes(words(folders[depth - 1] ?? top)));
  const ofWholeNodes = [
    ...(isSource ? below(`${SYSTEM}/whole`) : []),
    ...(top === 'core' ? below(`${SYSTEM}/sim`) : []),
  ];
  return [...testsAt(depth), ...(top === 'spec-tests' ? [] : named), ...ofWholeNodes];
}

/** The suffix keeps a short pass from counting as a pass of the same file in the long tests. */
function unlessQuick(file: string): Unit[] {
  if (file.endsWith('.test.ts')) return [];
  const minCpus = cpusOf(file, readFileSync(file, 'utf8'));
  return [{ ...unitOf(`${file}:short`, file, kindOf(file), MINUTES.file), minCpus }];
}

function unitOf(name: string, file: string | undefined, kind: Kind, minutes: number, short: Unit['short'] = {}): Unit {
  return { name, file, kind, minutes, short, part: '1/1', minCpus: 0, filter: [], needs: [] };
}
