/** `node --import ./spec-tests/support/sources.mjs`: sources of the project are imported as they are, from their build where that is new. */
import { SourceMap, registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { load, mapOf, resolve } from './sources-hooks.mjs';

registerHooks({ resolve, load });

const POSITION = /(file:\/\/[^\s?#]+\.ts)(?:[?#]\S*?)?:(\d+):(\d+)/g;
const maps = new Map();

function inSource(position, file, line, column) {
  try {
    if (!maps.has(file)) maps.set(file, new SourceMap(mapOf(file)));
  } catch {
    // The file was deleted or edited after it was loaded.
    return position;
  }
  const { originalLine, originalColumn } = maps.get(file).findEntry(line - 1, column - 1);
  return originalLine === undefined ? position : `${fileURLToPath(file)}:${originalLine + 1}:${originalColumn + 1}`;
}

// Stack traces show the lines of the sources. `--enable-source-maps` would read every map in advance, which doubles the time to load.
const { prepareStackTrace } = Error;
Error.prepareStackTrace = (error, sites) => prepareStackTrace(error, sites).replace(POSITION, inSource);
