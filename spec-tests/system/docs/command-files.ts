import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The source files of `chorale`, with those of the features and plugins. */
export function commandFiles(): string[] {
  return ['core', 'plugins'].flatMap((name) => {
    const folder = resolve(import.meta.dirname, '../../..', name);
    return readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => /(^|\/)cli\/.*\.ts$/.test(file))
      .map((file) => join(folder, file));
  });
}
