import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import type { Overview } from '../../../../../core/client/protocol/overview.js';
import { pluginViews } from '../../../../../core/daemon/monitoring/overview/plugin-views.js';
import { isDefined } from '../../../../../core/features/coordination/cli/with-service.js';

const counter = defineService({ name: 'counter', changes: { set: ({ state }) => void state.set('count', 1) } });

describe('a defined service that replays its log', () => {
  it('is known to the commands as a defined one', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [counter] });
    try {
      cluster.start();
      const client = await cluster.settled(connect(cluster.program(2)));
      await cluster.settled(client.service(counter).set());
      cluster.crash(1);
      cluster.disk(1).trouble = 'slow';
      cluster.start(1);
      const { host } = cluster.node(1);
      expect(host.service('counter')!.isReplaying).to.equal(true);
      expect(isDefined({ plugins: pluginViews(host.services) } as unknown as Overview, 'counter')).to.equal(true);
    } finally {
      cluster.close();
    }
  });
});
