/**
 * `node packaging/lint/cycles.js FOLDER...` reports cycles of run-time imports, and visits each file once. Oxlint's rule would miss
 * `import()` and `import { type A }`.
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { sourceOf } from './imports.js';

/** With `verbatimModuleSyntax`, only `import type` and `export type` are erased. */
const RUN_TIME_IMPORT = /(?:^(?:import|export) (?!type )(?:[\w\s{},*]* from )?|(?<!typeof )\bimport\(\s*)'([^']+)'/gm;

const visited = new Set();

function visit(file, importers) {
  if (importers.includes(file)) {
    console.error(`Cycle of run-time imports: ${[...importers.slice(importers.indexOf(file)), file].join(' -> ')}.`);
    process.exitCode = 1;
  }
  if (visited.has(file) || !/\.m?[jt]s$/.test(file) || !existsSync(file)) return;
  visited.add(file);
  for (const [, specifier] of readFileSync(file, 'utf8').matchAll(RUN_TIME_IMPORT)) {
    const imported = sourceOf(specifier, file);
    if (imported !== undefined) visit(imported, [...importers, file]);
  }
}

for (const folder of process.argv.slice(2)) {
  for (const name of readdirSync(folder, { recursive: true }).sort()) {
    if (!/(^|\/)(\.|node_modules\/)/.test(name)) visit(join(folder, name), []);
  }
}
