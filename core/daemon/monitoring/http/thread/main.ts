import { parentPort, workerData } from 'node:worker_threads';
import { collectBuffersEarly } from '../../../../platform/buffer-collection.js';
import type { HttpThreadData, OpenMount } from '../mount.js';
import { DaemonPort } from './daemon-port.js';
import { HttpServer } from './http-server.js';

collectBuffersEarly();
const daemon = parentPort!;
const { config, mounts } = workerData as HttpThreadData;
const server = new HttpServer(config, new DaemonPort(daemon), (line) => daemon.postMessage(line));

async function serve(): Promise<void> {
  for (const { prefix, module, port } of mounts) {
    const { default: open } = (await import(module)) as { default: OpenMount };
    server.mounts.set(prefix, await open(port, config));
  }
  await server.listen();
}

// A CommonJS bundle has no top-level await. A rejection ends the thread all the same.
void serve();
