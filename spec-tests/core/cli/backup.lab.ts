import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { TestCluster } from './processes.js';

const QUORUM = ['provider: corosync_votequorum'];

describe('chorale backup and chorale restore', () => {
  const clusters: TestCluster[] = [];
  afterEach(() => Promise.all(clusters.splice(0).map((cluster) => cluster.close())));

  async function make(nodes: number): Promise<TestCluster> {
    clusters.push(await TestCluster.make({ nodes, quorum: QUORUM }));
    return clusters.at(-1)!;
  }

  const open = (cluster: TestCluster, id: number): Promise<Cluster> =>
    connect({ path: join(cluster.runDirectory, `choraled-n${id}.sock`), timeoutMs: 120_000 });

  async function succeeds(cluster: TestCluster, ...args: string[]): Promise<void> {
    const { code, stderr } = await cluster.command(1, ...args);
    expect(code, stderr).to.equal(0);
  }

  it('take a cluster back to a backup, and start another cluster from it', async () => {
    const first = await make(1);
    const file = join(first.directory, 'backup');
    const [daemon] = await first.formed();
    await using client = await open(first, 1);
    await client.map.set('color', 'red');
    await client.queue('jobs').add('paint');
    await succeeds(first, 'backup', file);
    const { revision } = await client.map.set('color', 'blue');

    const restore = ['restore', '--replace', '-c', first.configFile(1), file];
    expect((await first.command(1, ...restore)).stderr).to.include('the daemon is running');
    await daemon!.kill();
    await succeeds(first, ...restore);
    await first.formed();
    expect((await client.map.get('color')).value).to.equal('red');
    expect((await client.map.set('other', 1)).revision).to.be.above(revision);

    const second = await make(2);
    await succeeds(second, 'restore', '--state-dir', second.stateDirectory(1), '--node', '1', file);
    await second.formed();
    await using other = await open(second, 2);
    expect((await other.map.get('color')).value).to.equal('red');
    const job = (await other.queue('jobs').take().next()).value;
    await job?.done();
    expect(job?.data).to.equal('paint');
  });
});
