import { spawn } from 'node:child_process';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { Lab, needsLab, type Daemon } from './lab.js';

/** Corosync's own tool on three Chorale nodes, with a Corosync node on the same ring. */
describe("cmap's keys of the cluster, by corosync-cmapctl", function () {
  this.timeout(180_000);
  needsLab(this);

  let lab: Lab;
  let nodes: Daemon[];
  let corosync: Daemon;
  before(async () => {
    lab = new Lab({ nodes: 4, transport: 'udpu' });
    const daemons = lab.start('chorale', 'chorale', 'chorale', 'corosync');
    nodes = daemons.slice(0, 3);
    corosync = daemons[3]!;
    await lab.oneRing();
  });
  after(() => lab?.close());

  const tool = (node: Daemon, ...words: string[]): string => node.exec('corosync-cmapctl', ...words).trim();
  const shown = (key: string): Promise<unknown> =>
    eventually(`${key} on all nodes`, () => {
      const [first, ...others] = nodes.map((node) => tool(node, '-g', key));
      return others.every((one) => one === first) && first;
    });

  it('sets, counts, follows and deletes them on any node; Corosync has none of them', async () => {
    const follow = ['stdbuf', '-oL', 'corosync-cmapctl', '-T', 'cluster.'];
    const follower = spawn('nsenter', ['-t', `${nodes[2]!.pid}`, '-m', '-n', ...follow]);
    let told = '';
    follower.stdout.on('data', (chunk: Buffer) => (told += chunk.toString()));
    // The tool follows before it reads its standard input, and says nothing of it.
    await eventually('the follower', () => {
      tool(nodes[0]!, '-s', 'cluster.ready', 'u8', '1');
      tool(nodes[0]!, '-d', 'cluster.ready');
      return told.includes('cluster.ready');
    });
    tool(nodes[0]!, '-s', 'cluster.limit', 'u32', '5');
    expect(await shown('cluster.limit')).to.equal('cluster.limit (u32) = 5');
    tool(nodes[1]!, '-s', 'cluster.limit', 'u32', '6');
    expect(await shown('cluster.limit')).to.equal('cluster.limit (u32) = 6');
    expect(tool(corosync, 'cluster.')).to.equal('');
    await eventually('the end', () => told.includes('cluster.limit') && told.includes('= 6'));
    follower.kill();
    const events = told.split('\n').filter((line) => line.includes('cluster.limit'));
    expect(events).to.have.length(2);
  });

  it('has them again after all nodes were killed, as soon as most of them are back', async () => {
    tool(nodes[0]!, '-s', 'cluster.color', 'str', 'red');
    await shown('cluster.color');
    for (const daemon of lab.daemons) await daemon.kill();
    nodes[0]!.start();
    await nodes[0]!.on([1]);
    expect(tool(nodes[0]!, '-g', 'cluster.color')).to.equal('');
    expect(tool(nodes[0]!, '-g', 'runtime.cluster_map.current')).to.equal('runtime.cluster_map.current (u8) = 0');
    const refused = nodes[0]!.exec('sh', '-c', 'corosync-cmapctl -s cluster.color str blue 2>&1; true');
    expect(refused).to.contain('CS_ERR_FAILED_OPERATION');
    for (const node of nodes.slice(1)) node.start();
    await lab.oneRing();
    expect(await shown('cluster.color')).to.equal('cluster.color (str) = red');
  });
});
