import { createRequire } from 'node:module';
import type { Script } from 'node:vm';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileScript, writeCodeCache } from './code-cache.js';
import { withDefaultThreshold } from './early-optimization.js';
import type * as Entries from './entries.js';

export const HAS_BUNDLES = !import.meta.url.endsWith('.ts');
const SHARED = '../bundle/shared.js';

type BundleName = 'daemon' | 'plugins' | 'service' | 'commands';
type Importer = (specifier: string) => unknown;
type Bundle<Exports> = (require: Importer, url: string, load: Importer) => Exports;
type Plugins = { readonly default: Record<string, () => Promise<unknown>> };

/** Written by esbuild.config.js. A bundle is a script, because Node.js has no API for the code cache of a module. */
const bundleFile = (name: BundleName): string => fileURLToPath(new URL(`../bundle/${name}.js`, import.meta.url));

/** The daemon calls most of its functions, and a command only a few. Few daemons have all plugins. */
export const cacheBundle = (name: BundleName): Script =>
  writeCodeCache(bundleFile(name), name === 'daemon' || name === 'service');

/**
 * The npm package has no install script, so the first start writes the cache. A build and the Debian package bring their own. V8
 * accepts a cache only with the flags that it was written with, so a start with other flags, or on a program's thread, writes none.
 */
function mayWriteCache(file: string): boolean {
  const hasFlags = process.execArgv.length > 0 || Boolean(process.env['NODE_OPTIONS']);
  return file.includes('/node_modules/') && !hasFlags && process.getBuiltinModule('worker_threads').isMainThread;
}

/** @param shared the modules that the bundle uses and does not contain */
export function runBundle<Exports>(
  name: BundleName,
  shared: Record<string, object> = {},
  load: Importer = (specifier) => import(specifier),
): Exports {
  const file = bundleFile(name);
  const renew = mayWriteCache(file) ? () => cacheBundle(name) : undefined;
  const compile = (): Script => compileScript(file, renew);
  // A command never changes the threshold, and starts sooner without node:worker_threads.
  const bundle = (
    name === 'commands' ? compile() : withDefaultThreshold(compile)
  ).runInThisContext() as Bundle<Exports>;
  const require = createRequire(file);
  return bundle((specifier) => shared[specifier] ?? require(specifier), pathToFileURL(file).href, load);
}

/** Loads the daemon's code: the bundle in a build, and the modules otherwise. */
export async function loadEntries(): Promise<typeof Entries> {
  if (!HAS_BUNDLES) return import('./entries.js');
  const shared = ((await import(SHARED)) as { default: Record<string, object> }).default;
  let plugins: Plugins | undefined;
  return runBundle('daemon', shared, async (specifier) => {
    if (specifier.startsWith('chorale/')) plugins ??= runBundle<Plugins>('plugins', shared);
    return plugins?.default[specifier]?.() ?? import(specifier);
  });
}
