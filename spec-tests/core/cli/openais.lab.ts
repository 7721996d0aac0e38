import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { TestCluster } from './processes.js';

describe('choraled with a file of openais', () => {
  let cluster: TestCluster;
  before(async () => (cluster = await TestCluster.make({ nodes: 2 })));
  after(() => cluster.close());

  it('finds a node whose id does not tell its address, and runs the SA Forum services', async () => {
    const [, port] = /mcastport: (\d+)/.exec(readFileSync(cluster.configFile(1), 'utf8'))!;
    for (const id of [1, 2]) {
      const ring = `interface {\nbindnetaddr: 127.0.0.${id}\nmcastaddr: 239.255.7.7\nmcastport: ${port}\n}`;
      writeFileSync(
        cluster.configFile(id),
        `totem {\nversion: 2\nsecauth: off\ntoken: 10000\nnodeid: ${id}\n${ring}\n}\n` +
          `logging {\nto_syslog: no\n}\nsystem {\nstate_dir: ${cluster.stateDirectory(id)}\nsched_rr: no\n}\n`,
      );
    }
    await cluster.formed();
    const { stdout } = await cluster.command(1, 'status');
    expect(stdout).to.include('1 of 1 other nodes reached').and.include('127.0.0.2');
    expect(stdout.split(/\s+/)).to.include.members(['clm', 'ckpt', 'evt', 'lck', 'msg', 'tmr']);
  });
});
