import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

/* Preloaded into a daemon: at each SIGWINCH, prints the bytes of its heap and its buffers after a garbage collection. */

// The daemon's own child processes inherit NODE_OPTIONS.
if (isMainThread && process.argv[1]?.includes('choraled')) {
  let readings = 0;
  process.on('SIGWINCH', () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc') as () => void;
    // Buffers are freed in the collection after their last use.
    collect();
    collect();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    console.error(`heap reading ${++readings}: ${heapUsed} ${arrayBuffers}`);
  });
}
