// A service's thread runs this first, because the loader of ES modules keeps the `readFileSync` that it first finds.
const fs = process.getBuiltinModule('fs');
const read = fs.readFileSync;

/** While `sources` is set, it remembers the texts that are read, which include all CommonJS modules. */
function readPinned(...args: Parameters<typeof read>): unknown {
  const [path, encoding] = args as [(typeof args)[0], unknown];
  const { sources } = readPinned;
  if (sources === undefined || typeof path === 'number' || (encoding !== 'utf8' && encoding !== 'utf-8'))
    return read(...args);
  if (!sources.has(`read ${path}`)) sources.set(`read ${path}`, read(path, encoding));
  return sources.get(`read ${path}`);
}
readPinned.sources = undefined as Map<string, unknown> | undefined;

Object.assign(fs, { readFileSync: readPinned });
