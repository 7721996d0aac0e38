import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { heldFiles } from './held-files.js';

/** The end of this file's path, in the sources and in a build. */
const OWN_PLACE = /(dist\/core\/platform\/package-folder\.js|core\/platform\/package-folder\.ts)$/;

/** A bundler would rewrite the calls of an imported `createRequire`. */
const requireFrom = (file: string): NodeJS.Require => process.getBuiltinModule('module').createRequire(file);

/** The package's directory, with a trailing slash. In a program's bundle it is the installed package; throws if there is none. */
export function packageFolder(): string {
  const held = heldFiles();
  if (held !== undefined) return held.folder;
  // A CommonJS bundle has no URL, and webpack inserts the path on the machine that made the bundle.
  const url = import.meta.url as string | undefined;
  const own = url ? fileURLToPath(url) : typeof __filename === 'string' ? __filename : undefined;
  if (own !== undefined && OWN_PLACE.test(own) && existsSync(own)) return own.replace(OWN_PLACE, '');
  let cause: unknown;
  for (const file of [own, process.argv[1]].filter((one) => one !== undefined)) {
    try {
      return `${dirname(requireFrom(resolve(file)).resolve('chorale/package.json'))}/`;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(
    'this program is bundled, and a bundle cannot contain the native addon and the threads of Chorale: ' +
      'install the package "chorale" in a node_modules directory beside or above the bundle, ' +
      'and mark it as external (esbuild: --external:chorale).',
    { cause },
  );
}

/** The `require` for an addon or a dependency of the package. */
export function packageRequire(): NodeJS.Require {
  return requireFrom(`${packageFolder()}package.json`);
}
