import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileScript } from './code-cache.js';
import type * as Entries from './entries.js';

export const HAS_BUNDLES = !import.meta.url.endsWith('.ts');
const SHARED = '../bundle/shared.js';

type BundleName = 'daemon' | 'commands';
type Bundle<Exports> = (require: (name: string) => unknown, url: string, load: (url: string) => unknown) => Exports;

/** Written by esbuild.config.js. A bundle is a script, because Node.js has no API for the code cache of a module. */
export const bundleFile = (name: BundleName): string => fileURLToPath(new URL(`../bundle/${name}.js`, import.meta.url));

/** @param shared the modules that the bundle uses and does not contain */
export function runBundle<Exports>(name: BundleName, shared: Record<string, object> = {}): Exports {
  const file = bundleFile(name);
  const bundle = compileScript(file).runInThisContext() as Bundle<Exports>;
  const require = createRequire(file);
  return bundle(
    (specifier) => shared[specifier] ?? require(specifier),
    pathToFileURL(file).href,
    (url) => import(url),
  );
}

/** Loads the daemon's code: the bundle in a build, and the modules otherwise. */
export async function loadEntries(): Promise<typeof Entries> {
  if (!HAS_BUNDLES) return import('./entries.js');
  return runBundle('daemon', ((await import(SHARED)) as { default: Record<string, object> }).default);
}
