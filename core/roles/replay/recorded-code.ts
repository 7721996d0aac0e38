import { lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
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
  // Today's files stand in for those that the code finds by a computed name.
  const folders = new Set([...files.keys()].map(dirname));
  for (const folder of folders) {
    for (const name of attempt(() => readdirSync(folder)) ?? [])
      if (name !== 'package.json') link(join(folder, name), join(folder, name));
  }
  return inTree;
}
