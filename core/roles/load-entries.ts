import { HAS_BUNDLES, loadShared, runBundle } from '../daemon/loader/load.js';
import type * as Entries from './entries.js';

/** The bundler does not follow an import by a constant, and so keeps the daemon out of other bundles. */
const ENTRIES = './entries.js';

type Plugins = { readonly default: Record<string, () => Promise<unknown>> };

/** Loads the daemon's code: the bundle in a build, and the modules otherwise. */
export async function loadEntries(): Promise<typeof Entries> {
  if (!HAS_BUNDLES) return import(ENTRIES) as Promise<typeof Entries>;
  const shared = await loadShared();
  let plugins: Plugins | undefined;
  return runBundle('daemon', shared, async (specifier) => {
    if (specifier.startsWith('chorale/')) plugins ??= runBundle<Plugins>('plugins', shared);
    return plugins?.default[specifier]?.() ?? import(specifier);
  });
}
