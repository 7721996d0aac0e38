import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

// This file is spec-tests/support/... in the sources and dist/spec-tests/support/... in a build.
const CHECKOUT = [new URL('../../', import.meta.url), new URL('../../../', import.meta.url)]
  .map((url) => fileURLToPath(url))
  .find((folder) => existsSync(join(folder, 'package.json')))!;
const SOURCES = pathToFileURL(join(CHECKOUT, 'spec-tests/support/sources.mjs')).href;

let isBuilt: boolean | undefined;

/**
 * The Node.js arguments for a program of this checkout: its build, which starts several times faster, or its source if any source is
 * newer.
 */
export function programFile(source: string): string[] {
  isBuilt ??= newestSource() <= timeOf(join(CHECKOUT, 'dist/tsconfig.tsbuildinfo'));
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

function newestSource(): number {
  const files = ['core', 'plugins', 'spec-tests', 'examples'].flatMap((folder) =>
    readdirSync(join(CHECKOUT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => join(CHECKOUT, folder, name)),
  );
  return Math.max(...files.map(timeOf));
}

function timeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
