import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { readLog } from '../../../../core/cli/journal/index.js';
import { TestCluster } from '../../cli/processes.js';

describe('the blackbox of choraled', () => {
  let cluster: TestCluster;
  beforeEach(async () => void (cluster = await TestCluster.make({ nodes: 1 })));
  afterEach(() => cluster.close());

  async function read(name: string): Promise<string> {
    let all = '';
    for await (const { text } of readLog([join(cluster.stateDirectory(1), name)])) all += `${text}\n`;
    return all;
  }

  it('survives SIGKILL, a native crash and the next start', async () => {
    let previous: string | undefined;
    for (const signal of ['SIGKILL', 'SIGSEGV', 'SIGTERM'] as const) {
      const daemon = cluster.start(1);
      await daemon.isWith(cluster, [1]);
      daemon.child.kill(signal);
      await daemon.ended();
      if (previous !== undefined) expect(await read('blackbox.1')).to.equal(previous);
      previous = await read('blackbox');
      expect(previous).to.match(/starting up[^]*Entering GATHER[^]*A new membership/);
    }
    expect(previous).to.contain('exiting normally');
    expect(readdirSync(cluster.runDirectory).join()).not.to.contain('blackbox');
  });
});
