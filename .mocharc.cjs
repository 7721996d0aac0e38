const { existsSync } = require('node:fs');
const { availableParallelism } = require('node:os');

/** Files and folders on the command line: they are tested, and nothing else. A mistyped path must not run everything. */
const named = process.argv
  .slice(2)
  .filter((argument) => existsSync(argument) || /^(spec-tests|examples)\//.test(argument));

/** These take a third of the CPU time, mostly for compilers and child processes. CI runs them; elsewhere, name them to run them. */
const SLOW = [
  'spec-tests/ais/{native,c-abi,c-runtime}/**',
  'spec-tests/ais/amf/growth.test.ts',
  'spec-tests/sim/{command,mutations,seeds}.test.ts',
  'spec-tests/rings/backbone/{daemons,lines,wan}.test.ts',
  'spec-tests/cli/backup.test.ts',
  'spec-tests/coordination/lock-queue-commands.test.ts',
  'spec-tests/coordination/{daemons,node-kinds}.test.ts',
  'spec-tests/coordination/map-command.test.ts',
  'spec-tests/coordination/map-heavy.test.ts',
  'spec-tests/{authority,durable}/seeds.test.ts',
  'spec-tests/rings/wide/faults.test.ts',
  'spec-tests/fence/daemons.test.ts',
  'spec-tests/rgmanager/tree/debian-agents.test.ts',
  'spec-tests/rgmanager/{daemons,safety,scale,seeds}.test.ts',
  'spec-tests/rgmanager/commands.test.ts',
  'spec-tests/direct/peers.test.ts',
  'spec-tests/embedded/nodes.test.ts',
  'spec-tests/net/{native-loader,verbs,verbs-ring}.test.ts',
  'spec-tests/recorder/daemon.test.ts',
  'spec-tests/management/commands.test.ts',
];
const isCi = process.env['CI'] === 'true';

module.exports = {
  import: ['./spec-tests/support/sources.mjs'],
  require: ['./spec-tests/support/worker-process.ts', './spec-tests/support/reporter.ts'],
  reporter: 'project',
  // "npx mocha FILE" runs that file alone, in this process.
  parallel: named.length !== 1 || !named[0].endsWith('.test.ts'),
  extension: ['test.ts'],
  recursive: true,
  // The laboratory's tests wait more than they compute.
  jobs: availableParallelism() + (process.getuid() === 0 ? 2 : 1),
  ...(named.length === 0 && {
    ignore: isCi ? [] : SLOW,
    // The slowest suites start first.
    spec: [
      'spec-tests/interop/*.test.ts',
      'spec-tests/sim/*.test.ts',
      'spec-tests/!(interop|sim)/**/*.test.ts',
      'examples/**/*.test.ts',
    ],
  }),
  // This only ends a test that hangs: it has to hold on a busy machine.
  timeout: process.env['CHORALE_LONG_TESTS'] === 'true' ? 1_800_000 : 180_000,
  'forbid-only': true,
  // Where everything is installed (.ci/run), nothing may be skipped.
  'forbid-pending': isCi,
};
