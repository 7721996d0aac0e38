import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** CommonJS code needs it. A global cannot collide with the code's names, and Chorale's own build would replace the usual form of the URL. */
export const REQUIRE = `globalThis.require ??= process.getBuiltinModule('module').createRequire(import.meta['url']);`;

/** Gives a bundle a file for the time of its import into this thread. Each call leads to another instance of the module. */
export async function withBundleFile<T>(
  bundle: Uint8Array,
  parent: string,
  load: (file: string) => Promise<T>,
): Promise<T> {
  const code = Buffer.from(bundle).toString();
  const directory = await mkdtemp(join(parent, 'chorale-deployed-'));
  try {
    const file = join(directory, 'bundle.mjs');
    await writeFile(
      file,
      code.replace(REQUIRE, () => ownRequire(code)),
    );
    return await load(file);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/**
 * Unlike the `require` of a service's thread, it sets no global, and finds this process's copy of Chorale. That is imported, because
 * Node.js cannot require an ES module that a test runner's failed `require` has left unlinked.
 */
function ownRequire(bundle: string): string {
  const imports = Array.from(
    bundle.matchAll(/require\(("chorale(?:\/[\w/]+)?")\)/g),
    ([, name]) => `[${name}, await import(${name})]`,
  );
  const other = `process.getBuiltinModule('module').createRequire(${JSON.stringify(import.meta.url)})`;
  return `var require = ((own, other) => Object.assign((name) => own.get(name) ?? other(name), other))(new Map([${imports.join()}]), ${other});`;
}
