import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { withLock } from '../../../support/build-cache.js';
import { execFileSync } from '../../../support/commands.js';
import { C_SOURCES, SANITIZERS, buildFolder, makeLibraries, type Family } from '../c-build.js';

const VALGRIND = ['valgrind', '-q', '--error-exitcode=9', '--leak-check=full', '--show-leak-kinds=definite'];
/** The program has its own connections in place of these files. */
const REPLACED = ['wire_libqb.c', 'daemon.c'];

/** What looks at the C program while it runs, by the name that CHORALE_C_CHECK has for it. */
type Check = keyof typeof SANITIZERS | 'valgrind';

const built = new Set<string>();

/** Which C program. */
export interface ProgramOptions {
  readonly family?: Family;
  readonly check?: Check;
}

/** The C program and its arguments; it is built where that is not done. */
export function builtPuppet({
  family = 'opensaf',
  check = (process.env['CHORALE_C_CHECK'] ?? 'none') as Check,
}: ProgramOptions): readonly string[] {
  const sanitizer = check === 'valgrind' ? 'none' : check;
  const directory = join(buildFolder(sanitizer), `puppet-${family}`);
  if (!built.has(directory)) {
    const objects = readdirSync(join(C_SOURCES, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.c') && !REPLACED.includes(file))
      .map((file) => join(buildFolder(sanitizer), family, file.replace(/c$/, 'o')));
    makeLibraries([`FAMILY=${family}`, ...objects], sanitizer);
    const options = [`BUILD=${directory}`, `SANITIZE=${SANITIZERS[sanitizer]}`, `FAMILY=${family}`];
    const make = ['-s', '-C', import.meta.dirname, ...options, `LIBRARY=${objects.join(' ')}`];
    withLock(directory, () => execFileSync('make', make));
    built.add(directory);
  }
  return [...(check === 'valgrind' ? VALGRIND : []), join(directory, 'puppet')];
}
