import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { C_SOURCES, buildFolder, makeLibraries } from '../c-build.js';

/** Numbers of openais's sonames. */
const NUMBERS: Readonly<Record<string, number>> = { Msg: 4 };

/** Whether programs with the C libraries can be tried; CI has to have what they need. */
export function canBuild(): boolean {
  return process.env['CI'] === 'true' || spawnSync('pkg-config', ['--exists', 'libqb']).status === 0;
}

/** Compiles a program of this folder into `directory`, with openais's libraries of these services. Returns its path. */
export function build(directory: string, source: string, services: readonly string[]): string {
  const built = buildFolder();
  const libraries = services.map((service) => join(built, `openais/libSa${service}.so.${NUMBERS[service] ?? 3}`));
  makeLibraries(['FAMILY=openais', ...libraries]);
  const program = join(directory, source.replace('.c', ''));
  const words = ['-Wall', '-Wextra', '-Werror', `-I${C_SOURCES}/include`, `-Wl,-rpath,${built}/openais`, '-o', program];
  const file = fileURLToPath(new URL(source, import.meta.url));
  execFileSync('cc', [...words, file, ...libraries, '-pthread'], { stdio: 'inherit' });
  return program;
}
