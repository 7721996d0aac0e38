// @minutes 1
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from '../cli/processes.js';
import { releasedDaemon } from '../released/builds.js';
import { commitOf } from '../released/releases.js';

const SERVICE = `import { defineService } from 'chorale/sdk';
export default defineService({
  name: 'users',
  id: 51,
  changes: { note: ({ state, caller }, key) => (state.set(key, 1), caller.uid ?? 'unknown') },
  reads: { keys: ({ state }) => state.list().map(({ key }) => key) },
});`;

describe('chorale service beside release 0.4.0', function () {
  this.timeout(600_000);
  let cluster: TestCluster;
  after(() => cluster?.close());

  it('calls through the old node, knows no user there, and says that it cannot list', async () => {
    cluster = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum'] });
    const file = join(cluster.directory, 'users.mjs');
    writeFileSync(file, SERVICE);
    for (const node of [1, 2]) appendFileSync(cluster.configFile(node), `service {\nname: ${file}\n}\n`);
    const daemons = [cluster.start(1), cluster.start(2, [], {}, releasedDaemon(commitOf('0.4.0')))];
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, [1, 2])));
    const service = (node: number, ...args: string[]) => cluster.command(node, '--timeout', '60', 'service', ...args);
    expect(await service(2, 'call', 'users', 'note', '"a"')).to.include({ stdout: '"unknown"\n', stderr: '' });
    expect((await service(2, 'call', 'users', 'keys', '--json')).stdout).to.equal('{"result":["a"]}\n');
    expect((await service(1, 'keys', 'users')).stdout).to.equal('a = 1\n');
    for (const list of ['keys', 'timers']) {
      const { code, stderr } = await service(2, list, 'users');
      expect(stderr).to.include('node 2 runs release 0.4.0, which cannot list');
      expect(code).to.equal(1);
    }
  });
});
