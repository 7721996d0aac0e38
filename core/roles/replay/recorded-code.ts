import { lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { attempt } from '../../base/errors.js';
import { fromJson } from '../../daemon/recorder/format.js';
import type { PluginCode, PluginFiles } from '../../daemon/recorder/plugin-code.js';
import { OWN_PACKAGES } from '../../host/loading/fingerprint.js';
import { findUp } from '../../host/loading/fresh-url.js';
import { packageFolder } from '../../platform/package-folder.js';

let directory: string | undefined;

/** The code that the recorded daemon had imported, up to the present point of the replay. */
export class RecordedCode {
  private readonly latest = new Map<string, PluginCode>();

  add(code: PluginCode): void {
    this.latest.set(code.place, code);
  }

  /**
   * Writes these plugins into one new tree, in which they share modules as they did in the daemon. Returns their entry files; undefined
   * for a plugin whose code the recording lacks.
   */
  unpack(places: readonly (string | undefined)[]): (string | undefined)[] {
    const plugins = places.map((place) => {
      const packed = this.latest.get(place ?? '')?.packed;
      return packed === undefined
        ? undefined
        : (fromJson(gunzipSync(Buffer.from(packed, 'base64')).toString()) as PluginFiles);
    });
    const known = plugins.filter((plugin) => plugin !== undefined);
    const inTree = known.length === 0 ? undefined : writeTree(known);
    return plugins.map((plugin) => plugin && inTree!(plugin.entry));
  }
}

/** Returns the function that maps a recorded path into the tree. */
function writeTree(plugins: readonly PluginFiles[]): (path: string) => string {
  if (directory === undefined) {
    directory = mkdtempSync(join(tmpdir(), 'chorale-replay-'));
    // A module may import another at any time.
    process.once('exit', () => rmSync(directory!, { recursive: true, force: true }));
  }
  const root = mkdtempSync(join(directory, 'code-'));
  const inTree = (path: string): string => join(root, resolve('/', path));
  const link = (path: string, target: string): void => {
    if (lstatSync(inTree(path), { throwIfNoEntry: false }) !== undefined) return;
    mkdirSync(dirname(inTree(path)), { recursive: true });
    symlinkSync(target, inTree(path));
  };
  const files = new Map(plugins.flatMap((plugin) => [...plugin.files]));
  for (const [path, bytes] of files) {
    mkdirSync(dirname(inTree(path)), { recursive: true });
    writeFileSync(inTree(path), bytes);
  }
  for (const [path, target] of plugins.flatMap(({ links }) => [...links])) link(path, inTree(target));
  const own = packageFolder();
  for (const name of OWN_PACKAGES) {
    const installed = name === 'chorale' ? own : findUp(own, `node_modules/${name}`);
    if (installed !== undefined) link(`/node_modules/${name}`, installed);
  }
  // Today's files stand in for those of the same package that the code finds by a computed name.
  const folders = new Map<string, string>();
  for (const path of files.keys()) {
    const above = foldersAbove(path);
    const depth = Math.max(
      0,
      above.findIndex((folder) => files.has(join(folder, 'package.json'))),
    );
    const home = above[depth]!;
    // An example imports Chorale through the package.json of Chorale itself.
    const source = nameIn(files.get(join(home, 'package.json'))) === 'chorale' ? own : home;
    for (const folder of above.slice(0, depth + 1)) folders.set(folder, join(source, relative(home, folder)));
  }
  for (const [folder, source] of folders) {
    for (const name of attempt(() => readdirSync(source)) ?? [])
      if (name !== 'package.json') link(join(folder, name), join(source, name));
  }
  return inTree;
}

function foldersAbove(path: string): string[] {
  const folder = dirname(path);
  return folder === path ? [] : [folder, ...foldersAbove(folder)];
}

function nameIn(packageJson: Uint8Array | undefined): unknown {
  return attempt(() => (JSON.parse(new TextDecoder().decode(packageJson)) as { name?: unknown }).name);
}
