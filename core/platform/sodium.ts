import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import type Sodium from 'sodium-native';
import { attempt, messageOf } from '../base/errors.js';
import { heldFiles, heldPath, isReplaced, loadHeldAddon } from './held-files.js';
import { packageRequire } from './package-folder.js';

let library: typeof Sodium | undefined;

/** libsodium, which is loaded with the first key. Throws an Error with the remedy if it does not load. */
export function sodium(): typeof Sodium {
  try {
    return (library ??= load() as typeof Sodium);
  } catch (cause) {
    throw new Error(
      `keys and encryption need the package sodium-native, which does not load on this host (${messageOf(cause).split('\n')[0]}). ` +
        'Use Linux on x64 or arm64 with glibc 2.33 or later, or Alpine; on such a host, install Chorale again',
      { cause },
    );
  }
}

/** The package's module and its addon, for a daemon to hold. */
export function sodiumFiles(): string[] {
  const main = attempt(() => packageRequire().resolve('sodium-native'));
  // The package tells musl in the same way.
  const host = `linux-${process.arch}${existsSync('/etc/alpine-release') ? '-musl' : ''}`;
  return main === undefined ? [] : [main, `${dirname(main)}/prebuilds/${host}/sodium-native.node`];
}

function load(): unknown {
  const [main, addon] = Object.keys(heldFiles()?.descriptors ?? {}).filter((file) =>
    /\/sodium-native\/(index\.js|prebuilds\/)/.test(file),
  );
  if (main === undefined || addon === undefined) return packageRequire()('sodium-native');
  if (!isReplaced(main) && !isReplaced(addon)) return packageRequire()(main);
  // The module's own dependencies only find the addon, and tell Node.js from other runtimes.
  const given: Record<string, unknown> = { './binding': loadHeldAddon(addon), 'which-runtime': { isNode: true } };
  const module = { exports: {} };
  const run = compileFunction(readFileSync(heldPath(main), 'utf8'), ['module', 'exports', 'require'], {
    filename: main,
  });
  run(module, module.exports, (name: string) => given[name] ?? packageRequire()(name));
  return module.exports;
}
