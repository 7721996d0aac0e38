// The thread of `LocalWorkers`.
import { parentPort } from 'node:worker_threads';
import { runTask, type WorkerTask } from '../../base/workers.js';
import { isPackageReplaced } from '../loader/hold-package.js';
import { serveLibraries } from '../loader/libraries.js';
import { loadShared } from '../loader/load.js';

parentPort!.on('message', async ({ module, input }: { readonly module: string; readonly input: unknown }) => {
  // A user's task may import the SDK.
  if (isPackageReplaced()) await loadShared().then(serveLibraries);
  const { default: task } = (await import(module)) as { default: WorkerTask<unknown, unknown> };
  parentPort!.postMessage(runTask(task, input));
});
