/**
 * Loader hooks for `sources.mjs`. The output of `npm run build:ts` is loaded under its source's name, so tests start at once and run
 * faster than with per-process compilation. A source that is newer than its build is compiled here.
 */
import { readFile, stat } from 'node:fs/promises';
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const CHECKOUT = new URL('../../', import.meta.url);
const DIST = new URL('dist/', CHECKOUT);
const { compilerOptions } = JSON.parse(readFileSync(new URL('tsconfig.json', CHECKOUT), 'utf8'));
const { paths } = compilerOptions;

const timeOf = async (url) => (await stat(url).catch(() => undefined))?.mtimeMs ?? 0;
const isSource = (url) => /^file:.*\.ts([?#]|$)/.test(url) && !url.includes('/node_modules/');

export async function resolve(specifier, context, next) {
  const path = paths[specifier];
  if (path !== undefined && isSource(context.parentURL)) return next(new URL(path[0], CHECKOUT).href, context);
  // An import names the file that a build makes.
  if (/^(\.{1,2}|file:)\/.*\.js$/.test(specifier) && isSource(context.parentURL)) {
    const source = new URL(specifier.replace(/\.js$/, '.ts'), context.parentURL);
    if ((await timeOf(source)) > 0) return next(source.href, context);
  }
  return next(specifier, context);
}

export async function load(url, context, next) {
  const [file] = url.split(/[?#]/);
  if (!isSource(file)) return next(url, context);
  // For a source outside the checkout, this file does not exist.
  const built = new URL(relative(fileURLToPath(CHECKOUT), fileURLToPath(file)).replace(/\.ts$/, '.js'), DIST);
  const isNew = (await timeOf(built)) > (await timeOf(new URL(file)));
  const source = isNew ? withMap(await readFile(built, 'utf8'), built) : await build(file);
  return { format: 'module', source, shortCircuit: true };
}

/** Line numbers of errors are the source's. */
function withMap(text, built) {
  return text.replace(/\n\/\/# sourceMappingURL=.*\s*$/, `\n//# sourceMappingURL=${built.pathname}.map\n`);
}

async function build(file) {
  const { transform } = await import('esbuild');
  const { code } = await transform(await readFile(new URL(file), 'utf8'), {
    loader: 'ts',
    format: 'esm',
    target: 'node20',
    sourcefile: pathToFileURL(fileURLToPath(file)).pathname,
    sourcemap: 'inline',
    tsconfigRaw: { compilerOptions },
  });
  return code;
}
