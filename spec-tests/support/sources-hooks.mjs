/**
 * Loader hooks for `sources.mjs`. The output of `npm run build:ts` is loaded under its source's name, so tests start at once and run
 * faster than with per-process compilation. A source that is newer than its build is compiled here.
 */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

const CHECKOUT = new URL('../../', import.meta.url).href;
const { compilerOptions } = JSON.parse(readFileSync(new URL('tsconfig.json', CHECKOUT), 'utf8'));
const { paths } = compilerOptions;

const statOf = (url) => statSync(new URL(url), { throwIfNoEntry: false });
const isSource = (url) => /^file:.*\.ts([?#]|$)/.test(url) && !url.includes('/node_modules/');

/** The sources that are known to exist. Most are imported many times. */
const found = new Set();

function sourceOf(specifier, parent) {
  if (Object.hasOwn(paths, specifier)) return new URL(paths[specifier][0], CHECKOUT).href;
  if (!/^(\.{1,2}|file:)\/.*\.js$/.test(specifier)) return undefined;
  // An import names the file that a build makes.
  const { href } = new URL(specifier.replace(/\.js$/, '.ts'), parent);
  if (!found.has(href) && statOf(href) === undefined) return undefined;
  found.add(href);
  return href;
}

export function resolve(specifier, context, next) {
  const url = isSource(context.parentURL) ? sourceOf(specifier, context.parentURL) : undefined;
  return url === undefined ? next(specifier, context) : { url, shortCircuit: true };
}

export function load(url, context, next) {
  const [file] = url.split(/[?#]/);
  if (!isSource(file)) return next(url, context);
  const built = builtOf(file);
  const source = built ? withMap(readFileSync(built, 'utf8'), built) : compile(file, 'inline').code;
  return { format: 'module', source, shortCircuit: true };
}

/** The source map of what `load` returns. */
export function mapOf(file) {
  const built = builtOf(file);
  return JSON.parse(built ? readFileSync(new URL(`${built}.map`), 'utf8') : compile(file, 'external').map);
}

/** A source's build, if it is current. `mv` and `cp -p` keep a source's modification time, but not its change time. */
function builtOf(file) {
  if (!file.startsWith(CHECKOUT)) return undefined;
  const built = new URL(`dist/${file.slice(CHECKOUT.length).replace(/\.ts$/, '.js')}`, CHECKOUT);
  return statOf(built)?.mtimeMs > statOf(file)?.ctimeMs ? built : undefined;
}

/** Debuggers find the map by this comment. */
function withMap(text, built) {
  return text.replace(/\n\/\/# sourceMappingURL=.*\s*$/, `\n//# sourceMappingURL=${built.pathname}.map\n`);
}

function compile(file, sourcemap) {
  const { transformSync } = createRequire(import.meta.url)('esbuild');
  return transformSync(readFileSync(new URL(file), 'utf8'), {
    loader: 'ts',
    format: 'esm',
    target: 'node26',
    sourcefile: fileURLToPath(file),
    sourcemap,
    tsconfigRaw: { compilerOptions },
  });
}
