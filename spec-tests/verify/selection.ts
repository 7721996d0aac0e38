import { readFileSync } from 'node:fs';
import { testFilesOf, type Kind, type Unit } from '../long/runner/units.js';
import { affectedBy, type Mutation } from '../sim/mutations/mutation.js';
import { hasSubject, subjectsOf } from './subjects.js';

const MUTATIONS = 'spec-tests/sim/mutations.test.ts';
const UPGRADE = 'spec-tests/released/rolling-upgrade.test.ts';
/** These files decide what a node sends to the nodes of earlier releases. */
const PROTOCOL = /^(core|plugins)\/.*(\.proto|\/rules\.ts|\/features\.ts)$/;
/** Estimates, until a unit has passed once. */
const MINUTES = { quick: 1, file: 0.3, mutation: 0.05 };

export interface Selection {
  readonly quick: Unit;
  /** The changed tests, the mutations of the changed sources and catalogs, and an upgrade if a protocol has changed. */
  readonly direct: readonly Unit[];
  /** The other tests of the changed folders. */
  readonly related: readonly Unit[];
  /** The long suites of the changed folders, which are only named. */
  readonly long: readonly string[];
}

/** Selects the tests of the working directory for these changed files, which may have been deleted. */
export function select(
  changed: readonly string[],
  catalogs: ReadonlyMap<string, readonly Pick<Mutation, 'file'>[]>,
): Selection {
  const subjects = [...new Set(changed.filter((file) => !/\.(test|long)\.ts$/.test(file)).flatMap(subjectsOf))];
  const hasProtocol = changed.some((file) => PROTOCOL.test(file));
  const isDirect = (test: string): boolean => changed.includes(test) || (hasProtocol && test === UPGRADE);
  const tests = testFilesOf('.').filter((test) => isDirect(test) || subjects.some((one) => hasSubject(test, one)));
  const short = tests.filter((test) => test.endsWith('.test.ts'));
  const mutated = changed.flatMap((source) => {
    const minutes =
      MINUTES.mutation * [...catalogs].flatMap(([name, catalog]) => affectedBy(source, name, catalog)).length;
    const unit = unitOf(`${source}:mutations`, MUTATIONS, 'simulation', minutes, { CHORALE_MUTATED_FILE: source });
    return minutes === 0 ? [] : unit;
  });
  return {
    quick: unitOf('quick-tests', undefined, 'alone', MINUTES.quick, { CHORALE_GROUPS: 'quick' }),
    direct: [...short.filter(isDirect).flatMap(unlessQuick), ...mutated],
    related: short.filter((test) => !isDirect(test) && test !== MUTATIONS).flatMap(unlessQuick),
    long: tests.filter((test) => test.endsWith('.long.ts')),
  };
}

/** The suffix keeps a short pass from counting as a pass of the same file in the long tests. */
function unlessQuick(file: string): Unit[] {
  const marks: string[] = readFileSync(file, 'utf8').match(/(?<=^\/\/ @)(slow|simulation|busy)$/gm) ?? [];
  if (!marks.includes('slow') && !marks.includes('simulation')) return [];
  const kind = marks.includes('simulation') ? 'simulation' : marks.includes('busy') ? 'busy' : 'waiting';
  return [unitOf(`${file}:short`, file, kind, MINUTES.file)];
}

function unitOf(name: string, file: string | undefined, kind: Kind, minutes: number, short: Unit['short'] = {}): Unit {
  return { name, file, kind, minutes, short, part: '1/1', minCpus: 0, filter: [], needs: [] };
}
