/** Gives the code of users the libraries of the running release, from the bundle `libraries` and not from the package's modules. */
import { readFileSync } from 'node:fs';
import module from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { heldPath } from '../../platform/held-files.js';
import { packageFolder } from '../../platform/package-folder.js';
import { isPackageReplaced } from './hold-package.js';
import { initialize, libraryOf, load, resolve, type Libraries } from './library-hooks.js';
import { inBundleFolder, loadLibrary } from './load.js';

export interface Loader {
  /** Since Node.js 22.15. */
  registerHooks?(hooks: object): void;
  _resolveFilename(request: string, parent?: { filename?: string }, ...rest: unknown[]): string;
  readonly _cache: Record<string, unknown>;
}

const loader = module as unknown as Loader;
let isServing = false;

/** The URL by which `module.register` gets a module of hooks. A file would be read through libuv's thread pool, and may be gone. */
export function hooksUrl(file: URL): string {
  return `data:text/javascript;base64,${readFileSync(heldPath(fileURLToPath(file)), 'base64')}`;
}

/** From now on, this thread's `import` and `require` get the libraries from the bundle. */
export function serveLibraries(): void {
  if (isServing) return;
  isServing = true;
  const table = JSON.parse(readFileSync(heldPath(inBundleFolder('libraries.json')), 'utf8')) as Libraries;
  const data = { ...table, folder: pathToFileURL(packageFolder()).href };
  initialize(data);
  if (loader.registerHooks !== undefined) loader.registerHooks({ resolve, load });
  else module.register(hooksUrl(new URL('./library-hooks.js', import.meta.url)), { data });
  // The hooks of Node.js 20 do not see `require`.
  const find = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (request, parent, ...rest) =>
    requiredLibrary(request, parent?.filename) ?? find(request, parent, ...rest);
}

/** The node's own thread shares the package's modules with its plugins for as long as they are there, because hooks slow down every import. */
export function serveLibrariesIfReplaced(): void {
  if (isPackageReplaced()) serveLibraries();
}

/** Puts a library into the cache of `require`, and returns its name there. */
export function requiredLibrary(request: string, importer?: string): string | undefined {
  const library = libraryOf(request, importer);
  if (library === undefined) return undefined;
  const filename = packageFolder() + library;
  loader._cache[filename] ??= Object.assign(new module(filename), {
    filename,
    exports: loadLibrary(library),
    loaded: true,
  });
  return filename;
}
