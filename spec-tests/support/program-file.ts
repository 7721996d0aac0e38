import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

// This file is spec-tests/support/... in the sources and dist/spec-tests/support/... in a build.
export const CHECKOUT = [new URL('../../', import.meta.url), new URL('../../../', import.meta.url)]
  .map((url) => fileURLToPath(url))
  .find((folder) => existsSync(join(folder, 'package.json')))!;
const SOURCES = pathToFileURL(join(CHECKOUT, 'spec-tests/support/sources.mjs')).href;

// Mocha's configuration uses these two modules too, so they are CommonJS and not part of the build.
const require = createRequire(CHECKOUT);
export const { HEAP_OPTIONS } = require('./spec-tests/support/v8-options.cjs') as {
  HEAP_OPTIONS: string[];
};
const stamp = require('./packaging/build/stamp.cjs') as { isBuildCurrent(root: string): boolean };

let isBuilt: boolean | undefined;

/**
 * The Node.js arguments for a program of this checkout: its build, which starts several times faster, or its source if the build is
 * outdated.
 */
export function programFile(source: string): string[] {
  isBuilt ??= stamp.isBuildCurrent(CHECKOUT);
  if (!isBuilt) return ['--import', SOURCES, source];
  return [join(CHECKOUT, 'dist', relative(CHECKOUT, source).replace(/\.ts$/, '.js'))];
}

/** The same for a command of a README: `npx choraled ...` or `node dist/....js ...`. */
export function readmeCommand(command: string): string[] {
  const [runner, name, ...args] = command.split(/\s+/);
  const source = runner === 'npx' ? `core/cli/${name}.ts` : name!.replace(/^dist\/(.*)\.js$/, '$1.ts');
  if (!existsSync(join(CHECKOUT, source))) throw new Error(`"${command}" has no program: there is no ${source}`);
  return [...programFile(join(CHECKOUT, source)), ...args];
}
