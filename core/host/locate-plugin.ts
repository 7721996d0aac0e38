import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PLUGIN_ALIASES } from '../base/service-table.js';
import { decodeText } from '../base/text-encoding.js';
import { PluginError } from './errors.js';
import { messageOf } from '../base/errors.js';
import { describe } from './plugin.js';

export interface Surroundings {
  /** Paths are relative to it and packages are looked for from it: the directory of the configuration file. */
  readonly directory: string;
  /** The directory in which a person typed the name: what is there comes first. Missing: nobody did. */
  readonly typedIn?: string;
}

/** A service as openais' configuration names it. Chorale's own has the same name: `openais_x` is `chorale/x`. */
const OPENAIS_NAME = /^openais_([a-z]+)$/;

const PATH = /^(\.{1,2}(\/|$)|file:)/;

/**
 * What a name of a plugin means. One of Chorale's own (`chorale/x`, or `openais_x` as openais has it) keeps its name; for others it
 * is their entry file: that of an npm package in a node_modules folder at or above the directory, or beside Chorale; else that of
 * a file or folder. A name that begins with ./, ../, / or file: is a path only. Throws a PluginError that says what was looked
 * for and what to do.
 */
export function locatePlugin(named: string, { directory, typedIn = directory }: Surroundings): string {
  const specifier = PLUGIN_ALIASES.get(named) ?? named.replace(OPENAIS_NAME, 'chorale/$1');
  // Chorale's own come with this Chorale, not with another that may be installed there.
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

/** The entry file of a package, or undefined if no node_modules folder at or above these has it. */
function locatePackage(specifier: string, folders: readonly string[]): string | undefined {
  const parts = specifier.split('/');
  const name = parts.splice(0, specifier.startsWith('@') ? 2 : 1).join('/');
  for (const start of folders) {
    for (let folder = resolve(start); ; folder = dirname(folder)) {
      const candidate = join(folder, 'node_modules', name);
      if (existsSync(candidate)) return entryOf(candidate, ['.', ...parts].join('/'));
      if (folder === dirname(folder)) break;
    }
  }
  return undefined;
}

interface PackageJson {
  readonly exports?: unknown;
  readonly main?: unknown;
}

/** The file that `import` of a package's `subpath` (`.` or `./x`) means: by its exports, its main, or index.js. */
function entryOf(folder: string, subpath: string): string {
  const manifest = join(folder, 'package.json');
  let json: PackageJson = {};
  if (existsSync(manifest)) {
    try {
      json = JSON.parse(decodeText(readFileSync(manifest)).text) as PackageJson;
    } catch (error) {
      throw new PluginError('PLUGIN_IMPORT_FAILED', `${manifest} cannot be read: ${messageOf(error)}. Correct it.`);
    }
  }
  const target =
    json.exports === undefined || json.exports === null
      ? withoutExports(json, subpath)
      : conditional(subpathOf(json.exports, subpath));
  const file = target === undefined ? undefined : join(folder, target);
  if (file === undefined || !existsSync(file)) {
    const tried = file ?? `"${subpath}" in the exports of ${manifest}`;
    throw new PluginError(
      'PLUGIN_NOT_FOUND',
      `the folder ${folder} has no plugin: ${tried} does not exist. Build it, or correct main or exports in its package.json.`,
    );
  }
  return file;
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

/** The target for an import in Node: the first condition that applies. */
function conditional(target: unknown): string | undefined {
  if (typeof target === 'string') return target;
  if (typeof target !== 'object' || target === null) return undefined;
  for (const [condition, value] of Object.entries(target)) {
    if (!['import', 'node', 'default', 'module-sync'].includes(condition)) continue;
    const found = conditional(value);
    if (found !== undefined) return found;
  }
  return undefined;
}
