import { readFileSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { attempt } from '../../base/errors.js';

const MAP_COMMENT = /^\/\/# sourceMappingURL=(\S+)\s*$/m;

/** The paths of the sources in a script's source map. Empty if it has no usable map. */
export function mappedSources(file: string): string[] {
  const read = (): string[] => {
    const [, place] = MAP_COMMENT.exec(readFileSync(file, 'utf8')) ?? [];
    if (place === undefined) return [];
    const isInline = place.startsWith('data:');
    const base = new URL(isInline ? '' : place, pathToFileURL(file));
    const json = isInline ? Buffer.from(place.slice(place.indexOf(',') + 1), 'base64') : readFileSync(base);
    const { sources, sourceRoot = '' } = JSON.parse(json.toString()) as { sources: string[]; sourceRoot?: string };
    return sources
      .map((source) => new URL(sourceRoot + source, base))
      .map((url) => attempt(() => fileURLToPath(url)) ?? url.href);
  };
  return attempt(read) ?? [];
}
