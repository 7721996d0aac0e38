const { existsSync, readFileSync, readdirSync } = require('node:fs');
const { availableParallelism } = require('node:os');
const { buildFor } = require('./spec-tests/support/current-build.cjs');

/** Files and folders on the command line: they are tested, and nothing else. A mistyped path must not run everything. */
const named = process.argv
  .slice(2)
  .filter((argument) => existsSync(argument) || /^(spec-tests|examples)\//.test(argument));

const isCi = process.env['CI'] === 'true';

/** A file is in the group `quick`, unless it has the mark `// @slow` or `// @simulation`. */
const groupOf = (file) => /^\/\/ @(slow|simulation)$/m.exec(readFileSync(file, 'utf8'))?.[1] ?? 'quick';
const groups = (process.env['CHORALE_GROUPS'] ?? (isCi ? 'quick,slow,simulation' : 'quick')).split(',');

/** The slowest suites start first, so that no worker is left with one at the end. */
function testFiles() {
  const files = ['spec-tests/interop', 'spec-tests/sim', 'examples', 'spec-tests'].flatMap((folder) =>
    readdirSync(folder, { recursive: true })
      .filter((name) => name.endsWith('.test.ts') && !/(^|\/)(\.|node_modules\/)/.test(name))
      .sort()
      .map((name) => `${folder}/${name}`),
  );
  return [...new Set(files)].filter((file) => groups.includes(groupOf(file)));
}

buildFor(named.length > 0 ? named : ['spec-tests']);

module.exports = {
  import: ['./spec-tests/support/sources.mjs'],
  require: ['./spec-tests/support/worker-process.ts', './spec-tests/support/reporter.ts'],
  reporter: 'project',
  // "npx mocha FILE" runs that file alone, in this process.
  parallel: named.length !== 1 || !named[0].endsWith('.test.ts'),
  extension: ['test.ts'],
  recursive: true,
  // The laboratory's tests wait more than they compute.
  jobs: availableParallelism() + (process.getuid() === 0 && groups.includes('slow') ? 2 : 1),
  ...(named.length === 0 && { spec: testFiles() }),
  // This only ends a test that hangs: it has to hold on a busy machine.
  timeout: process.env['CHORALE_LONG_TESTS'] === 'true' ? 1_800_000 : 180_000,
  'forbid-only': true,
  // Without this, an interrupted run exits with 0.
  'posix-exit-codes': true,
  // Where everything is installed (.ci/run), nothing may be skipped.
  'forbid-pending': isCi,
};
