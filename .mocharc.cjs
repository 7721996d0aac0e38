const { existsSync, readFileSync, readdirSync } = require('node:fs');
const { availableParallelism } = require('node:os');
const { buildFor } = require('./spec-tests/support/current-build.cjs');
const { COMPILER_OPTIONS, HEAP_OPTIONS } = require('./spec-tests/support/v8-options.cjs');

const SOURCES = './spec-tests/support/sources.mjs';

/** Files and folders on the command line: they are tested, and nothing else. A mistyped path must not run everything. */
const named = process.argv
  .slice(2)
  .filter((argument) => existsSync(argument) || /^(spec-tests|examples)\//.test(argument));

const isLong = process.env['CHORALE_LONG_TESTS'] === 'true';
const isCi = process.env['CI'] === 'true';

/** A file is in the group `quick`, unless it has the mark `// @slow` or `// @simulation`. */
const groupOf = (file) => /^\/\/ @(slow|simulation)$/m.exec(readFileSync(file, 'utf8'))?.[1] ?? 'quick';
const groups = (process.env['CHORALE_GROUPS'] ?? (isCi ? 'quick,slow,simulation' : 'quick')).split(',');
/** Files to run whatever their group, one on each line. */
const extraFiles = (process.env['CHORALE_EXTRA_FILES'] ?? '').split('\n');

/** The slowest suites start first, so that no worker is left with one at the end. */
function testFiles() {
  const files = ['spec-tests/system/interop', 'spec-tests/system/sim', 'examples', 'spec-tests'].flatMap((folder) =>
    readdirSync(folder, { recursive: true })
      .filter((name) => name.endsWith('.test.ts') && !/(^|\/)(\.|node_modules\/)/.test(name))
      .sort()
      .map((name) => `${folder}/${name}`),
  );
  return [...new Set(files)].filter((file) => groups.includes(groupOf(file)) || extraFiles.includes(file));
}

/** The slow tests measure speed and memory, so they keep V8's defaults. Long runs gain from full optimization. */
function v8Options() {
  if (groups.join() === 'simulation') return [...HEAP_OPTIONS, ...(isLong ? [] : COMPILER_OPTIONS)];
  return groups.join() === 'quick' && named.length === 0 ? COMPILER_OPTIONS : [];
}

buildFor(named.length > 0 ? named : ['spec-tests']);

module.exports = {
  import: [SOURCES],
  // This list replaces the other options of Node.js.
  ...(v8Options().length > 0 && {
    'node-option': [`import=${SOURCES}`, ...v8Options().map((option) => option.slice(2))],
  }),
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
  timeout: isLong ? 1_800_000 : 180_000,
  'forbid-only': true,
  // Without this, an interrupted run exits with 0.
  'posix-exit-codes': true,
  // Where everything is installed (.ci/run), nothing may be skipped.
  'forbid-pending': isCi,
};
