/** Gives the code of users the libraries of the running release, from the bundle `libraries` and not from the package's modules. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { heldPath } from '../../platform/held-files.js';
import { packageFolder } from '../../platform/package-folder.js';
import { isPackageReplaced } from './hold-package.js';
import { inBundleFolder } from './load.js';

interface Libraries {
  /** The files by specifier, relative to the package's directory. */
  readonly files: Readonly<Record<string, string>>;
  /** By file: a module that stands for it. */
  readonly sources: Readonly<Record<string, string>>;
}

let isServing = false;

/** From now on, this thread's `import` and `require` get the libraries from the bundle. */
export function serveLibraries(): void {
  if (isServing) return;
  isServing = true;
  const { files, sources } = JSON.parse(readFileSync(heldPath(inBundleFolder('libraries.json')), 'utf8')) as Libraries;
  const folder = pathToFileURL(packageFolder()).href;
  const sourceOf = (url: string): string | undefined =>
    url.startsWith(folder) ? sources[url.slice(folder.length)] : undefined;
  registerHooks({
    resolve(specifier, context, next) {
      const { parentURL } = context;
      const isLibrary = Object.hasOwn(files, specifier) && !hasOtherCopy(specifier, parentURL);
      const isPath = /^(\.\.?\/|file:)/.test(specifier) && URL.canParse(specifier, parentURL);
      const url = isLibrary ? folder + files[specifier] : isPath ? new URL(specifier, parentURL).href : '';
      return sourceOf(url) === undefined ? next(specifier, context) : { url, format: 'module', shortCircuit: true };
    },
    load(url, context, next) {
      const source = sourceOf(url);
      return source === undefined ? next(url, context) : { format: 'module', source, shortCircuit: true };
    },
  });
}

/** The node's own thread shares the package's modules with its plugins for as long as they are there, because hooks slow down every import. */
export function serveLibrariesIfReplaced(): void {
  if (isPackageReplaced()) serveLibraries();
}

/** Whether the importer has its own copy of the library's package. */
function hasOtherCopy(specifier: string, parentUrl: string | undefined): boolean {
  if (!parentUrl?.startsWith('file:')) return false;
  const [importer, folder] = [fileURLToPath(parentUrl), packageFolder()];
  const copy = importer.startsWith(`${folder}dist/`) ? undefined : installedAbove(importer, specifier.split('/')[0]!);
  return copy !== undefined && `${copy}/` !== folder;
}

function installedAbove(path: string, name: string): string | undefined {
  const [parent, candidate] = [dirname(path), join(dirname(path), 'node_modules', name)];
  if (existsSync(candidate)) return realpathSync(candidate);
  return parent === path ? undefined : installedAbove(parent, name);
}
