process.env['CHORALE_LONG_TESTS'] = 'true';

/** The long tests that need the machine for themselves. */
module.exports = {
  import: ['./spec-tests/support/sources.mjs'],
  require: ['./spec-tests/support/worker-process.ts', './spec-tests/support/reporter.ts'],
  reporter: 'project',
  spec: [
    'spec-tests/long/*.long.ts',
    'spec-tests/interop/@(links|mixed-ring|pacemaker).test.ts',
    'spec-tests/coordination/node-kinds.test.ts',
  ],
  timeout: 1_800_000,
  'forbid-only': true,
  'forbid-pending': true,
};
