import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { withLock } from '../../support/build-cache.js';
import { execFileSync } from '../../support/commands.js';

export const C_SOURCES = resolve(import.meta.dirname, '../../../native/ais');

/** openais's family, or OpenSAF's, which is the specification's. */
export type Family = 'openais' | 'opensaf';

export const SANITIZERS = {
  none: '',
  thread: '-fsanitize=thread',
  address: '-fsanitize=address,undefined -fno-sanitize-recover=undefined',
} as const;
type Sanitizer = keyof typeof SANITIZERS;

/** The folder that has a subfolder of objects and libraries for each family. */
export function buildFolder(sanitizer: Sanitizer = 'none'): string {
  return join(C_SOURCES, '../build/ais-tests', sanitizer);
}

/** Runs the libraries' Makefile. All tests share one build for each set of flags. */
export function makeLibraries(args: readonly string[], sanitizer: Sanitizer = 'none'): void {
  const folder = buildFolder(sanitizer);
  const flags = `${sanitizer === 'none' ? '-O2' : '-O1'} -g -Werror ${SANITIZERS[sanitizer]}`;
  mkdirSync(folder, { recursive: true });
  withLock(folder, () =>
    execFileSync('make', ['-s', '-j2', '-C', C_SOURCES, `BUILD=${folder}`, `CFLAGS=${flags}`, ...args]),
  );
}
