/**
 * Preloaded into every process and thread of `npm run coverage`. NODE_V8_COVERAGE would lose the counts of each daemon
 * that a test kills, and write megabytes of source maps for every command.
 */
const { randomUUID } = require('node:crypto');
const { existsSync, readFileSync, writeFileSync } = require('node:fs');
const { Session } = require('node:inspector');
const { dirname } = require('node:path');
const { pathToFileURL } = require('node:url');

const SAVE_INTERVAL_MS = 2000;
const CHECKOUT = new URL('../../../', pathToFileURL(__filename)).href;
const output = process.env['CHORALE_COVERAGE'];

/** The built file whose text a script has, if it is part of the product. A mutated source has another length. */
function builtUrlOf({ url, functions }) {
  const [, path, extension] = /^(?:dist\/)?((?:core|plugins)\/.*)\.([jt]s)$/.exec(url.replace(CHECKOUT, '')) ?? [];
  const built = new URL(`dist/${path}.js`, CHECKOUT);
  if (path === undefined || !existsSync(built)) return undefined;
  // sources-hooks.mjs makes the path of the source map absolute.
  const added = extension === 'ts' ? `${dirname(built.pathname)}/\n`.length : 0;
  return functions[0].ranges[0].endOffset === readFileSync(built, 'utf8').length + added ? built.href : undefined;
}

const session = new Session();
const builtUrls = new Map();

/** V8 reports the counts since the last call. */
function save() {
  session.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error) throw error;
    const result = coverage.result.flatMap((script) => {
      const url = builtUrls.get(script.scriptId) ?? builtUrlOf(script);
      builtUrls.set(script.scriptId, url);
      return url === undefined ? [] : [{ ...script, url }];
    });
    if (result.length > 0) writeFileSync(`${output}/${randomUUID()}.json`, JSON.stringify({ result }));
  });
}

if (output !== undefined) {
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  setInterval(save, SAVE_INTERVAL_MS).unref();
  process.on('exit', save);
}
