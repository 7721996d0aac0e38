const { availableParallelism } = require('node:os');

process.env['CHORALE_LONG_TESTS'] = 'true';

/** The suites with random runs, which make all of them (../support/effort.ts). */
module.exports = {
  import: ['./spec-tests/support/sources.mjs'],
  require: ['./spec-tests/support/reporter.ts'],
  reporter: 'project',
  parallel: true,
  jobs: availableParallelism(),
  ignore: ['spec-tests/ais/{native,c-*}/**'],
  spec: [
    'spec-tests/{sim,ais,authority,durable,satellites,services,sync,totem-pg,totem-srp}/**/*.test.ts',
    'spec-tests/direct/peers.test.ts',
  ],
  timeout: 1_800_000,
  'forbid-only': true,
  'forbid-pending': true,
};
