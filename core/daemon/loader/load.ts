import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileScript } from './code-cache.js';
import type * as Entries from './entries.js';

/** Written by esbuild.config.js. It is a script, because Node.js has no API for the code cache of a module. */
export const BUNDLE = fileURLToPath(new URL('../bundle/daemon.js', import.meta.url));
const SHARED = '../bundle/shared.js';

type Bundle = (require: (name: string) => unknown, url: string, load: (url: string) => unknown) => typeof Entries;

/** Loads the daemon's code: the bundle in a build, and the modules otherwise. */
export async function loadEntries(): Promise<typeof Entries> {
  if (import.meta.url.endsWith('.ts')) return import('./entries.js');
  const bundle = compileScript(BUNDLE).runInThisContext() as Bundle;
  const { default: shared } = (await import(SHARED)) as { default: Record<string, object> };
  const require = createRequire(BUNDLE);
  return bundle(
    (name) => shared[name] ?? require(name),
    pathToFileURL(BUNDLE).href,
    (url) => import(url),
  );
}
