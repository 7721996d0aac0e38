// Module hooks that answer imports of Chorale from its bundles. They are registered by their text, and so import only Node.js.
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface Libraries {
  /** The URL of the package's directory. */
  readonly folder: string;
  /** The files by specifier, relative to that directory. */
  readonly files: Readonly<Record<string, string>>;
  /** By file: a module that stands for it. */
  readonly sources: Readonly<Record<string, string>>;
}

type Next<Context> = (name: string, context: Context) => unknown;

let libraries: Libraries;

export function initialize(given: Libraries): void {
  libraries = given;
}

/** The file of a library, unless the importer has another copy of its package. */
export function libraryOf(specifier: string, importer: string | undefined): string | undefined {
  if (!Object.hasOwn(libraries.files, specifier)) return undefined;
  const folder = fileURLToPath(libraries.folder);
  const isOwn = importer === undefined || importer.startsWith(`${folder}dist/`);
  const copy = isOwn ? undefined : installedAbove(importer, specifier.split('/')[0]!);
  return copy === undefined || `${copy}/` === folder ? libraries.files[specifier] : undefined;
}

export function resolve<Context extends { parentURL?: string }>(
  specifier: string,
  context: Context,
  next: Next<Context>,
) {
  const { parentURL } = context;
  const library = libraryOf(specifier, parentURL?.startsWith('file:') ? fileURLToPath(parentURL) : undefined);
  const isPath = /^(\.\.?\/|file:)/.test(specifier) && URL.canParse(specifier, parentURL);
  const url = library !== undefined ? libraries.folder + library : isPath ? new URL(specifier, parentURL).href : '';
  return sourceOf(url) === undefined ? next(specifier, context) : { url, format: 'module', shortCircuit: true };
}

export function load(url: string, context: object, next: Next<object>) {
  const source = sourceOf(url);
  return source === undefined ? next(url, context) : { format: 'module', source, shortCircuit: true };
}

function sourceOf(url: string): string | undefined {
  return url.startsWith(libraries.folder) ? libraries.sources[url.slice(libraries.folder.length)] : undefined;
}

function installedAbove(path: string, name: string): string | undefined {
  const [parent, candidate] = [dirname(path), join(dirname(path), 'node_modules', name)];
  if (existsSync(candidate)) return realpathSync(candidate);
  return parent === path ? undefined : installedAbove(parent, name);
}
