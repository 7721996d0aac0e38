/** Options of Node.js that save CPU time in processes that run simulations. */

/**
 * A short simulation executes much code a few thousand times, and Node.js 20 spends a third of the time optimizing it. Later versions
 * have other options and a cheaper compiler.
 */
exports.COMPILER_OPTIONS = process.version.startsWith('v20.')
  ? [
      '--interrupt-budget=250000',
      '--max-inlined-bytecode-size-cumulative=200',
      '--retain-maps-for-n-gc=1000000',
      '--no-flush-bytecode',
    ]
  : [];

/** These override the memory limits of worker threads, so they are only for processes that test none. */
exports.HEAP_OPTIONS = [
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=512',
];
