const { existsSync, readdirSync } = require('node:fs');
const { availableParallelism } = require('node:os');
const { buildFor } = require('./spec-tests/support/current-build.cjs');
const { HEAP_OPTIONS } = require('./spec-tests/support/v8-options.cjs');

const SOURCES = './spec-tests/support/sources.mjs';

/** Files and folders on the command line: they are tested, and nothing else. A mistyped path must not run everything. */
const named = process.argv
  .slice(2)
  .filter((argument) => existsSync(argument) || /^(spec-tests|examples)\//.test(argument));

const isLong = process.env['CHORALE_LONG_TESTS'] === 'true';
const isCi = process.env['CI'] === 'true';

/** The suffix of a file is its tier. Mocha runs a `.long.ts` only if the command line names it. */
const TIERS = ['test', 'sim', 'lab'];
const tierOf = (file) => TIERS.find((tier) => file.endsWith(`.${tier}.ts`));
const tiers = process.env['CHORALE_TIERS']?.split(',') ?? (isCi ? TIERS : ['test']);
/** Files to run whatever their tier, one on each line. */
const extraFiles = (process.env['CHORALE_EXTRA_FILES'] ?? '').split('\n');

/** The slowest suites start first, so that no worker is left with one at the end. */
function testFiles() {
  const files = ['spec-tests/system/interop', 'spec-tests/system/sim', 'examples', 'spec-tests'].flatMap((folder) =>
    readdirSync(folder, { recursive: true })
      .filter((name) => tierOf(name) && !/(^|\/)(\.|node_modules\/)/.test(name))
      .sort()
      .map((name) => `${folder}/${name}`),
  );
  return [...new Set(files)].filter((file) => tiers.includes(tierOf(file)) || extraFiles.includes(file));
}

buildFor(named.length > 0 ? named : ['spec-tests']);

module.exports = {
  import: [SOURCES],
  // This list replaces the other options of Node.js. The tests in real time measure speed and memory, so they keep V8's defaults.
  ...(tiers.join() === 'sim' && {
    'node-option': [`import=${SOURCES}`, ...HEAP_OPTIONS.map((option) => option.slice(2))],
  }),
  require: ['./spec-tests/support/worker-process.ts', './spec-tests/support/reporter.ts'],
  reporter: 'project',
  // "npx mocha FILE" runs that file alone, in this process.
  parallel: named.length !== 1 || !tierOf(named[0]),
  extension: TIERS.map((tier) => `${tier}.ts`),
  recursive: true,
  // The laboratory's tests wait more than they compute.
  jobs: availableParallelism() + (process.getuid() === 0 && tiers.includes('lab') ? 2 : 1),
  ...(named.length === 0 && { spec: testFiles() }),
  // This only ends a test that hangs: it has to hold on a busy machine.
  timeout: isLong ? 1_800_000 : 180_000,
  'forbid-only': true,
  // Without this, an interrupted run exits with 0.
  'posix-exit-codes': true,
  // Where everything is installed (.ci/run), nothing may be skipped.
  'forbid-pending': isCi,
};
