import { createRequire } from 'node:module';
import type { Script } from 'node:vm';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isReplaced } from '../../platform/held-files.js';
import { compileScript, writeCodeCache } from './code-cache.js';

/** A program's CommonJS bundle contains this module too, and has no URL. */
export const HAS_BUNDLES = !String(import.meta.url).endsWith('.ts');
/** The bundler does not follow an import by a constant, and so keeps the daemon out of other bundles. */
const SHARED = '../bundle/shared.js';
/** The modules of libraries.json call the function under this key. */
const LIBRARY = Symbol.for('chorale.library');

type BundleName = 'daemon' | 'plugins' | 'libraries' | 'service' | 'commands';
type Modules = Record<string, object>;
type Importer = (specifier: string) => unknown;
type Bundle<Exports> = (require: Importer, url: string, load: Importer) => Exports;

export const inBundleFolder = (name: string): string => fileURLToPath(new URL(`../bundle/${name}`, import.meta.url));

/** Written by esbuild.config.js. A bundle is a script, because Node.js has no API for the code cache of a module. */
const bundleFile = (name: BundleName): string => inBundleFolder(`${name}.js`);

/** The daemon calls most of its functions, and a command only a few. Few daemons have all plugins. */
export const cacheBundle = (name: BundleName): Script =>
  writeCodeCache(bundleFile(name), name === 'daemon' || name === 'service');

/**
 * The npm package has no install script, so the first start writes the cache. A build and the Debian package bring their own. V8
 * accepts a cache only with the flags that it was written with, so a start with other flags, or on a program's thread, writes none.
 */
function mayWriteCache(file: string): boolean {
  const hasFlags = process.execArgv.length > 0 || Boolean(process.env['NODE_OPTIONS']);
  if (!file.includes('/node_modules/') || hasFlags || isReplaced(file)) return false;
  return process.getBuiltinModule('worker_threads').isMainThread;
}

/** @param shared the modules that the bundle uses and does not contain */
export function runBundle<Exports>(
  name: BundleName,
  shared: Modules = {},
  load: Importer = (specifier) => import(specifier),
): Exports {
  const file = bundleFile(name);
  const renew = mayWriteCache(file) ? () => cacheBundle(name) : undefined;
  const bundle = compileScript(file, renew).runInThisContext() as Bundle<Exports>;
  const require = createRequire(file);
  // The reload of a plugin evicts changed packages from the cache of `require`.
  const modules = { ...shared };
  return bundle((specifier) => (modules[specifier] ??= require(specifier) as object), pathToFileURL(file).href, load);
}

/**
 * Lets this thread load the package's libraries from their bundle, which it reads only then.
 * @param loaded the libraries that the thread has already, by file
 */
export function offerLibraries(shared: Modules, loaded: Modules = {}): void {
  let bundle: { readonly default: Record<string, () => object> } | undefined;
  const load = (file: string): object => loaded[file] ?? (bundle ??= runBundle('libraries', shared))!.default[file]!();
  Object.defineProperty(globalThis, LIBRARY, { value: load, configurable: true });
}

/** Loads the modules that the daemon shares with plugins, and offers the libraries that use them. */
export async function loadShared(): Promise<Modules> {
  const shared = ((await import(SHARED)) as { default: Modules }).default;
  offerLibraries(shared);
  return shared;
}
