// The thread of `LocalWorkers`.
import { parentPort } from 'node:worker_threads';
import { runTask, type WorkerTask } from '../../base/workers.js';

parentPort!.on('message', async ({ module, input }: { readonly module: string; readonly input: unknown }) => {
  const { default: task } = (await import(module)) as { default: WorkerTask<unknown, unknown> };
  parentPort!.postMessage(runTask(task, input));
});
