import { isMainThread } from 'node:worker_threads';

/* Preloaded into a daemon: at each SIGWINCH, prints the bytes of its heap, its buffers and its resident set after a garbage collection. */

// The daemon's own child processes inherit NODE_OPTIONS.
if (isMainThread && process.argv[1]?.includes('choraled')) {
  let readings = 0;
  process.on('SIGWINCH', () => {
    // Each thread of the daemon would load a static import.
    const { setFlagsFromString } = process.getBuiltinModule('v8');
    setFlagsFromString('--expose-gc');
    const collect = process.getBuiltinModule('vm').runInNewContext('gc') as () => void;
    // With other flags, V8 rejects the code cache of a service's thread.
    setFlagsFromString('--no-expose-gc');
    // Buffers are freed in the collection after their last use.
    collect();
    collect();
    const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
    console.error(`heap reading ${++readings}: ${heapUsed} ${arrayBuffers} ${rss}`);
  });
}
