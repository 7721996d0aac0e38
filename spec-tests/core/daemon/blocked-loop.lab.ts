import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from '../../../core/client/connect.js';
import { requestMessage } from '../../../core/client/protocol/client-message.js';
import { TestCluster } from '../cli/processes.js';
import { socketIn } from '../features/coordination/satellite-daemon.js';
import { BLOCKING_HOOKS, release, writeBlockingPlugin } from '../host/blocking-plugin.js';
import { eventually } from '../../support/wait.js';

describe('a service that blocks the event loop of a daemon', () => {
  it('is named with its hook in every log while it blocks, and afterwards', async () => {
    const settings = { logging: [] as string[], services: [] as string[] };
    const cluster = await TestCluster.make(settings);
    const file = join(cluster.directory, 'log');
    try {
      settings.services.push(writeBlockingPlugin(cluster.directory));
      cluster.configure(1);
      const daemon = cluster.start(1);
      await daemon.synchronized();
      settings.logging.push('to_logfile: yes', `logfile: ${file}`, 'timestamp: hires');
      cluster.configure(1);
      expect((await cluster.command(1, 'reload')).code).to.equal(0);
      const connection = await connect('stuck', { path: socketIn(cluster, 1) });
      connection.send(requestMessage(0, new Uint8Array(0)));
      for (const hook of BLOCKING_HOOKS) {
        const time = String.raw`^\w{3} \d\d [\d:]{8}\.\d{3}`;
        const text = String.raw`error   \[MAIN  ] service stuck has been blocking the event loop of node 1 \(\S+\) for \d+ ms, in ${hook}\.`;
        await daemon.log.find(new RegExp(`${time} ${text}`));
        const inFile = new RegExp(String.raw`${time} \[${daemon.child.pid}] \S+ choraled ${text}`, 'm');
        await eventually('the line in the file', () => inFile.test(readFileSync(file, 'utf8')));
        release(cluster.directory, hook);
      }
      for (const hook of BLOCKING_HOOKS)
        await daemon.log.find(new RegExp(`stuck blocked the event loop for \\d+ ms in ${hook} `));
    } finally {
      await cluster.close();
    }
  });
});
