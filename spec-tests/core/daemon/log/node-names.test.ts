import { expect } from 'chai';
import { connect } from 'chorale';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { nodeList } from '../../../../core/base/node-list.js';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import type { MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import { initFile } from '../../../system/whole/files.js';

describe("the operator's names of nodes", () => {
  let cluster: ConfiguredCluster | undefined;
  afterEach(() => cluster?.close());

  const warningsOn = (node: number): string =>
    pluginViews(cluster!.node(node).host.services)
      .flatMap(({ warnings }) => warnings)
      .join('\n');

  async function form(size: number): Promise<string[]> {
    const lines: string[] = [];
    cluster = await SimulatedCluster.fromConfiguration(initFile(size), { log: (line) => void lines.push(line) });
    await cluster.start();
    await cluster.formed(...cluster.nodeIds);
    await cluster.run(1000);
    return lines;
  }

  it('follow the ids, unless they are unknown or say the same', () => {
    expect(nodeList([1, 2, 3], { nameOf: (id) => [undefined, 'db1', '2'][id] })).to.equal('nodes 1 (db1), 2, 3');
  });

  it("are in the protocol's log lines, except for Corosync's own, and follow a reload", async () => {
    const lines = await form(3);
    await cluster!.settled(cluster!.daemon(1).push(initFile(3).replace('name: n3', 'name: db3'), { force: true }));
    cluster!.powerOff(3);
    await cluster!.formed(1, 2);
    expect(lines.join('\n'))
      .to.include('Node 3 (db3) is gone')
      .and.to.match(/was formed\. Members left: 3$/m);
  });

  it("are in the plugins' own warnings", async () => {
    await form(3);
    const client = await cluster!.settled(connect(cluster!.program(1)));
    await cluster!.settled(client.map.set('key', 1));
    (cluster as MachineCluster).machine(3).disk.trouble = 'full';
    await cluster!.settled(client.map.set('key', 2));
    await cluster!.run(10_000);
    expect(warningsOn(3)).to.include('the disk of service coordination on node 3 (n3) is');
    expect(warningsOn(1)).to.include('the disk of node 3 (n3) is full');
  });

  it('are not in the command that a warning gives', async () => {
    await form(3);
    await cluster!.settled(cluster!.daemon(2).drain());
    await cluster!.run(500);
    expect(warningsOn(1)).to.include('node 2 (n2) is drained: restart it, or run "chorale node resume 2"');
  });
});
