import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The package's directory, with a trailing slash. This file is in core/platform in the sources and in dist/core/platform in a build. */
export function packageFolder(): string {
  const folders = ['../../', '../../../'].map((relative) => new URL(relative, import.meta.url));
  return fileURLToPath(folders.find((url) => existsSync(new URL('package.json', url))) ?? folders[1]!);
}
