process.env['CHORALE_SLICE'] = 'true';
require('../current-build.cjs').buildFor([__dirname]);

/** A short part of the long suites, chosen by RUN_SEED. CI always runs it. */
module.exports = {
  import: ['./spec-tests/support/sources.mjs'],
  require: ['./spec-tests/support/worker-process.ts', './spec-tests/support/reporter.ts'],
  reporter: 'project',
  parallel: true,
  jobs: 2,
  spec: [
    'spec-tests/system/install/package.long.ts',
    'spec-tests/plugins/ais/c-libraries.long.ts',
    'spec-tests/system/faults/faults.long.ts',
    'spec-tests/core/features/satellites/satellites.long.ts',
  ],
  timeout: 300_000,
  'forbid-only': true,
  'forbid-pending': true,
};
