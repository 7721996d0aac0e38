import { readFileSync } from 'node:fs';
import { holdFiles, isReplaced } from '../../platform/held-files.js';
import { packageFolder } from '../../platform/package-folder.js';
import { sodiumFiles } from '../../platform/sodium.js';
import { HAS_BUNDLES, inBundleFolder } from './load.js';

/** Opens the files that the daemon may load after its start. The build lists those of the package. */
export function holdPackage(): void {
  if (!HAS_BUNDLES) return;
  const folder = packageFolder();
  const listed = JSON.parse(readFileSync(inBundleFolder('held.json'), 'utf8')) as string[];
  // The Debian package brings its own Node.js.
  const runtime = process.execPath.startsWith(folder) ? [process.execPath] : [];
  holdFiles(folder, [...listed.map((file) => folder + file), ...runtime, ...sodiumFiles()]);
}

/** Every installation and every build writes this file anew. */
export const isPackageReplaced = (): boolean => isReplaced(inBundleFolder('libraries.js'));
