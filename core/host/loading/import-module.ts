import { realpathSync } from 'node:fs';
import module, { createRequire, registerHooks } from 'node:module';
import { dirname, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { attempt } from '../../base/errors.js';
import { changedMs, findUp, freshUrl, markedUrl, ownContext, packageFolder, type FreshRules } from './fresh-url.js';

type Exports = Record<string, unknown>;
type CommonJs = NodeJS.Dict<NodeJS.Module>;

interface CommonJsLoader {
  _load(request: string, parent: NodeJS.Module | undefined, ...rest: unknown[]): unknown;
  _resolveFilename(request: string, parent: NodeJS.Module | undefined): string;
}

// These two are functions because a program's CommonJS bundle has no `import.meta`, and must still load.
/** The directory of Chorale's own code, which is never reloaded. */
const ownCode = (): string => dirname(dirname(import.meta.dirname));
/** CommonJS modules are cached by file name, not by URL. */
const requireCache = (): CommonJs => createRequire(import.meta.url).cache;
/** The load time of installed CommonJS packages, by directory. Those without an entry were loaded no later than the first plugin. */
const loadedMs = new Map<string, number>();

let rules: FreshRules | undefined;
let isMarking = false;
let imports = 0;

/** Imports a file through the module cache. */
export async function importOnce(url: string): Promise<Exports> {
  rules ??= { ownCode: ownCode(), sinceMs: Date.now() };
  // The hooks slow down every import, so only a plugin that may need them gets them.
  if (url.startsWith('file:') && !findsChorale(url)) markModules(rules);
  return (await import(url)) as Exports;
}

/**
 * Imports a file and the rest of its plugin from disk, bypassing the module cache. Chorale itself, unchanged installed packages and
 * native addons are not reloaded. Node.js keeps the old code in memory until the process exits.
 */
export async function importFresh(file: string): Promise<Exports> {
  const startedMs = Date.now();
  rules ??= { ownCode: ownCode(), sinceMs: startedMs };
  markModules(rules);
  const entry = realpathSync(file);
  if (imports === 0) loadReExports();
  const old = dropCommonJs(packageFolder(entry), rules.sinceMs);
  const kept = new Set(Object.keys(requireCache()).map(packageFolder));
  try {
    const exports = (await import(markedUrl(pathToFileURL(entry).href, String(++imports)))) as Exports;
    for (const folder of Object.keys(requireCache()).map(packageFolder)) {
      if (folder !== undefined && !kept.has(folder)) loadedMs.set(folder, startedMs);
    }
    // Restore the modules of other plugins, which may require them again.
    const own = dirname(findUp(dirname(entry), 'package.json') ?? entry);
    for (const [file, loaded] of Object.entries(old)) {
      if (packageFolder(file) === undefined && !file.startsWith(own + sep)) requireCache()[file] ??= loaded;
    }
    return exports;
  } catch (error) {
    // The old version keeps running and may still require its modules.
    Object.assign(requireCache(), old);
    throw error;
  }
}

/** `require.resolve` would also search NODE_PATH, which `import` ignores. */
function findsChorale(url: string): boolean {
  const found = attempt(() => createRequire(url).resolve('chorale/package.json'));
  return found !== undefined && fileURLToPath(url).startsWith(found.replace(/(node_modules\/.*)?package\.json$/, ''));
}

function markModules(data: FreshRules): void {
  if (isMarking) return;
  isMarking = true;
  registerHooks({
    resolve(specifier, context, nextResolve) {
      try {
        const found = nextResolve(specifier, context);
        return { ...found, url: freshUrl(specifier, context.parentURL, found.url, data) };
      } catch (error) {
        return nextResolve(specifier, ownContext(specifier, context, error));
      }
    },
  });
}

/**
 * When a CommonJS module that re-exports another is imported, Node.js first puts an empty entry for the other into the cache. If the
 * same directory has required that file before its eviction, a shortcut in `require` mistakes the entry for a cycle, and returns no
 * exports. A load without a parent skips the shortcut, and tells such an entry from a real cycle.
 */
function loadReExports(): void {
  const loader = module as unknown as CommonJsLoader;
  const [load, cache] = [loader._load.bind(loader), requireCache()];
  loader._load = (request, parent, ...rest) => {
    const file = attempt(() => loader._resolveFilename(request, parent));
    const isUnfinished = file !== undefined && cache[file]?.loaded === false;
    return isUnfinished ? load(file, undefined, ...rest) : load(request, parent, ...rest);
  };
}

/** Evicts the package in `home` and all changed packages from the CommonJS cache. Returns the evicted modules. */
function dropCommonJs(home: string | undefined, sinceMs: number): CommonJs {
  const changes = new Map<string, number>();
  const isStale = (folder: string): boolean => {
    const changed = changes.get(folder) ?? changedMs(folder);
    changes.set(folder, changed);
    return changed > (loadedMs.get(folder) ?? sinceMs);
  };
  const old: CommonJs = {};
  for (const [file, loaded] of Object.entries(requireCache())) {
    if (file.endsWith('.node') || file.startsWith(ownCode() + sep)) continue;
    const folder = packageFolder(file);
    if (folder !== home && (folder === undefined || !isStale(folder))) continue;
    old[file] = loaded;
    Reflect.deleteProperty(requireCache(), file);
  }
  return old;
}
