import { expect } from 'chai';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import { TestCluster } from '../cluster.js';
import { notingPlugin } from '../plugins.js';

describe('the names of services', () => {
  async function warningsWith(
    servicesOf: (node: number) => [string, number][],
    littleEndian = true,
  ): Promise<string[]> {
    const plugins = (node: number) => servicesOf(node).map(([name, id]) => ({ plugin: notingPlugin(name, id).plugin }));
    const cluster = new TestCluster([1, 2], plugins, { littleEndian });
    cluster.startAll();
    await cluster.formed(1, 2);
    return pluginViews(cluster.node(1).host.services).flatMap(({ warnings }) => warnings);
  }

  it('show a service that has two ids', async () => {
    expect((await warningsWith((node) => [['seats', 50 + node]])).join()).to.match(
      /^service seats has id 51 on node 1, but id 52 on node 2;.* use one id on all nodes$/,
    );
  });

  it("are compared when they exceed Corosync's message, and in either byte order", async () => {
    const many = Array.from({ length: 55 }, (_, i): [string, number] => [`s${i}`.padEnd(32, '-'), 8 + i]);
    const warnings = await warningsWith((node) => [...many, [`last${node}`, 63]], false);
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.include('service last1 has id 63 on node 1, like service last2 on node 2');
  });
});
