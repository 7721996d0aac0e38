import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import { isLocked } from '../../../../core/daemon/state/lock.js';

const built = (path: string): string => JSON.stringify(new URL(`../../../../dist/core/${path}.js`, import.meta.url));

const WRITER = `(async () => {
  const { parentPort, workerData: directory } = require('node:worker_threads');
  const { StateLock } = await import(${built('daemon/state/lock')});
  const { nativeCalls } = await import(${built('platform/blocking-calls')});
  const { NEW_FILE, open } = await import(${built('platform/file-system')});
  globalThis.sampler = new (nativeCalls().CallSampler)();
  await new StateLock(directory, 1).hold();
  const file = await open(directory + '/file', NEW_FILE);
  const write = () => file.write([new Uint8Array(100_000)], 0).then(write);
  for (let i = 0; i < 8; i++) write();
  parentPort.postMessage('writing');
})()`;

describe("a node's own threads", () => {
  it('end with a worker that is terminated while it writes, and release its lock', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-threads-'));
    const worker = new Worker(WRITER, { eval: true, workerData: directory, execArgv: [] });
    try {
      await once(worker, 'message');
      expect(await isLocked(directory, 1)).to.equal(true);
      await worker.terminate();
      expect(await isLocked(directory, 1)).to.equal(false);
    } finally {
      await worker.terminate();
      rmSync(directory, { recursive: true });
    }
  });
});
