/** Makes a thread's module loaders remember what they find, and answer from that memory. */
import fs from 'node:fs';
import module from 'node:module';
import { BUNDLE_URL } from './messages.js';

/** The answers of the module loaders, by question. */
export type Sources = Map<string, unknown>;

interface CommonJsLoader {
  _resolveFilename(request: string, parent?: { filename?: string }, ...rest: unknown[]): string;
}

const CHORALE = /^chorale(\/|$)/;
/** Chorale's own code is not remembered. */
const OWN_CODE = new URL('../../../../', import.meta.url).href;
/** The file that imports the service. */
const IMPORTER = new URL('./start.bundle.cjs', import.meta.url).href;

/** Modules stay pinned for the life of the thread. Other texts that the service reads are pinned only until the returned function is called. */
export function pinSources(sources: Sources): () => void {
  let pinsReads = true;

  function remembered<T>(question: string, ask: () => T): T {
    // A loader's own reads would be remembered twice.
    const before = pinsReads;
    pinsReads = false;
    try {
      return sources.getOrInsertComputed(question, ask) as T;
    } finally {
      pinsReads = before;
    }
  }

  module.registerHooks({
    resolve(specifier, context, next) {
      const { parentURL, conditions } = context;
      // Another copy of Chorale beside the service need not fit this daemon's threads.
      if (CHORALE.test(specifier)) return next(specifier, { ...context, parentURL: IMPORTER });
      if (specifier === BUNDLE_URL) return { url: specifier, format: 'module', shortCircuit: true };
      if (parentURL === BUNDLE_URL && !module.isBuiltin(specifier)) throw notBundled(specifier);
      const isOwn = parentURL !== IMPORTER && parentURL?.startsWith(OWN_CODE);
      if (isOwn || conditions.includes('require')) return next(specifier, context);
      const question = `resolve ${specifier} ${parentURL} ${conditions}`;
      return { ...remembered(question, () => next(specifier, context)), shortCircuit: true };
    },
    load(url, context, next) {
      if (!url.startsWith('file:') || url.startsWith(OWN_CODE)) return next(url, context);
      return { ...remembered(`load ${url}`, () => next(url, context)), shortCircuit: true };
    },
  });

  // A hook does not get the option `paths` of `require.resolve`, on which the answer depends.
  const loader = module as unknown as CommonJsLoader;
  const find = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (request, parent, ...rest) =>
    remembered(`require ${request} ${parent?.filename} ${JSON.stringify(rest[1])}`, () =>
      find(request, parent, ...rest),
    );

  const read = fs.readFileSync;
  const readFileSync = (...args: Parameters<typeof read>): unknown => {
    const [path, encoding] = args as unknown[];
    const isPinned = pinsReads && typeof path !== 'number' && (encoding === 'utf8' || encoding === 'utf-8');
    return isPinned ? remembered(`read ${path}`, () => read(...args)) : read(...args);
  };
  Object.assign(fs, { readFileSync });
  module.syncBuiltinESMExports();

  return () => void (pinsReads = false);
}

/** It has the code of a missing module, which a package may catch for an optional dependency. */
function notBundled(specifier: string): Error {
  const text = `"${specifier}" is not in the bundle: import it by a constant name, and deploy where esbuild is installed`;
  return Object.assign(new Error(text), { code: 'MODULE_NOT_FOUND' });
}
