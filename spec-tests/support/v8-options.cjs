/**
 * Options of Node.js that save CPU time in processes that run simulations. They override the memory limits of worker threads, so they
 * are only for processes that test none.
 */
exports.HEAP_OPTIONS = [
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=512',
];
