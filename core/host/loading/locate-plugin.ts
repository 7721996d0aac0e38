import { existsSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as ImportMetaResolve from 'import-meta-resolve';
import { bundledNameOf } from '../../base/service-table.js';
import { PluginError } from '../contract/errors.js';
import { attempt, messageOf } from '../../base/errors.js';
import { findUp, readPackageJson } from './fresh-url.js';
import { describe } from '../contract/plugin.js';

export interface PluginSearchPaths {
  /** The directory of the configuration file: the base for relative paths and package lookup. */
  readonly directory: string;
  /** The working directory of the command that named the plugin, if any. It is searched first. */
  readonly typedIn?: string;
}

/** The conditions of `exports` that apply to an import by Node.js. */
const CONDITIONS = ['import', 'node', 'default', 'module-sync'];

const PATH = /^(\.{1,2}(\/|$)|file:)/;

/**
 * Resolves a plugin name. A bundled plugin (`chorale/x` or `openais_x`) resolves to its module specifier, any other to its entry file.
 * The search order is: an npm package in a node_modules directory at or above the given directories, one installed beside Chorale,
 * then a file or directory. A name that begins with ./, ../, / or file: is only tried as a path. Throws a PluginError that lists the
 * places searched.
 */
export function locatePlugin(named: string, { directory, typedIn = directory }: PluginSearchPaths): string {
  const specifier = bundledNameOf(named);
  // Bundled plugins come from this installation, not from another Chorale installed near the configuration.
  if (specifier.startsWith('chorale/')) return specifier;
  const isPath = PATH.test(specifier) || isAbsolute(specifier);
  const folders = [...new Set([typedIn, directory])];
  if (!isPath) {
    const found = locatePackage(specifier, [...folders, import.meta.dirname]);
    if (found !== undefined) return found;
  }
  const path = specifier.startsWith('file:') ? fileURLToPath(specifier) : specifier;
  const candidates = [...new Set(folders.map((folder) => resolve(folder, path)))];
  const file = candidates.find((candidate) => existsSync(candidate));
  if (file !== undefined) return statSync(file).isDirectory() ? entryOf(file, '.') : file;
  throw new PluginError(
    'PLUGIN_NOT_FOUND',
    isPath
      ? `there is no plugin at ${candidates.join(' or ')} (named "${specifier}"). Build it, or correct the name; paths are ` +
          `relative to ${folders.join(' and ')}.`
      : `there is no package ${describe(specifier)} in a node_modules folder at or above ${directory}, nor beside Chorale, ` +
          `and no file ${candidates.join(' or ')}. Install it there (npm install), or write ./ before the name of a file.`,
  );
}

/** The entry file of a package, or undefined if it is not installed at or above `folders`. */
function locatePackage(specifier: string, folders: readonly string[]): string | undefined {
  const parts = specifier.split('/');
  const name = parts.splice(0, specifier.startsWith('@') ? 2 : 1).join('/');
  for (const start of folders) {
    const found = findUp(resolve(start), join('node_modules', name));
    if (found !== undefined) return entryOf(found, ['.', ...parts].join('/'), name);
    // Yarn's Plug'n'Play has no node_modules, and answers through `require`.
    const managed = process.versions['pnp'] === undefined ? undefined : required(specifier, start);
    if (managed !== undefined) return managed;
  }
  return undefined;
}

interface PackageJson {
  readonly name?: unknown;
  readonly exports?: unknown;
  readonly main?: unknown;
}

/** Resolves a package's `subpath` (`.` or `./x`) like `import`: by `exports`, then `main`, then index.js. */
function entryOf(folder: string, subpath: string, installedAs?: string): string {
  const manifest = join(folder, 'package.json');
  let json: PackageJson = {};
  try {
    if (existsSync(manifest)) json = readPackageJson(folder);
  } catch (error) {
    throw new PluginError('PLUGIN_IMPORT_FAILED', `${manifest} cannot be read: ${messageOf(error)}. Correct it.`);
  }
  const hasExports = json.exports !== undefined && json.exports !== null;
  const target = hasExports ? conditional(subpathOf(json.exports, subpath)) : withoutExports(json, subpath);
  const named = target === undefined ? undefined : join(folder, target);
  // The resolvers of Node.js and import-meta-resolve read a package.json only once, and a daemon outlives its plugins' upgrades.
  if (named !== undefined && attempt(() => statSync(named).isFile())) return named;
  const name = typeof json.name === 'string' ? json.name : installedAs;
  const file = hasExports
    ? name && imported(name + subpath.slice(1), folder)
    : (required(named!, folder) ?? (subpath === '.' ? required('./index.js', folder) : undefined));
  if (file) return file;
  const tried = named ?? `"${subpath}" in the exports of ${manifest}`;
  throw new PluginError(
    'PLUGIN_NOT_FOUND',
    `the folder ${folder} has no plugin: ${tried} does not exist. Build it, or correct main or exports in its package.json.`,
  );
}

/** The file that `import` finds from a module in `folder`, also through patterns and lists in `exports`. */
function imported(specifier: string, folder: string): string | undefined {
  return attempt(() => {
    // Loaded here, because few plugins need it and it would slow down every start.
    const { moduleResolve } = createRequire(import.meta.url)('import-meta-resolve') as typeof ImportMetaResolve;
    return fileURLToPath(moduleResolve(specifier, pathToFileURL(`${folder}/`), new Set(CONDITIONS), true));
  });
}

/** The file that `require` finds, which adds an extension or index.js as `import` does for `main`. */
function required(specifier: string, folder: string): string | undefined {
  return attempt(() => createRequire(`${resolve(folder)}/`).resolve(specifier));
}

function withoutExports(json: PackageJson, subpath: string): string {
  if (subpath !== '.') return subpath;
  return typeof json.main === 'string' ? json.main : 'index.js';
}

function subpathOf(exports: unknown, subpath: string): unknown {
  const isMap =
    typeof exports === 'object' && exports !== null && Object.keys(exports).some((key) => key.startsWith('.'));
  if (isMap) return (exports as Record<string, unknown>)[subpath];
  return subpath === '.' ? exports : undefined;
}

/** Resolves conditional exports: the first condition that applies to a Node.js import wins. */
function conditional(target: unknown): string | undefined {
  if (typeof target === 'string') return target;
  if (typeof target !== 'object' || target === null) return undefined;
  for (const [condition, value] of Object.entries(target)) {
    if (!CONDITIONS.includes(condition)) continue;
    const found = conditional(value);
    if (found !== undefined) return found;
  }
  return undefined;
}
