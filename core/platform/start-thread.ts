import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';

/**
 * Starts a thread of a node. `import` reads modules through libuv's pool, which plugins or the program around an embedded node may
 * occupy, so they are read with `require` if Node.js can do that.
 */
export function startThread(main: URL, options: WorkerOptions): Worker {
  if (main.pathname.endsWith('.ts')) return new Worker(main, options);
  const script = `try {
    require(${JSON.stringify(fileURLToPath(main))});
  } catch (error) {
    if (!String(error?.code).startsWith('ERR_REQUIRE_')) throw error;
    import(${JSON.stringify(main.href)});
  }`;
  return new Worker(script, { ...options, eval: true });
}
