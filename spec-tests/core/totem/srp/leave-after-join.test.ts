import { expect } from 'chai';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';

describe('a ring with leases that a restarted node has just joined', () => {
  for (const [way, state] of [
    ['leave', 'operational'],
    ['crash', 'operational'],
    ['leave', 'synchronizing'],
    ['leave', 'gather'],
    ['crash', 'gather'],
  ] as const) {
    it(`waits for no timeout after another node's ${way} in the state ${state}`, async () => {
      const parameters = { ...DEFAULT_RING_PARAMETERS, hostTimeoutMs: 2000 };
      const cluster = new SimulatedCluster({ nodes: [1, 2, 3], parameters });
      try {
        cluster.start();
        await cluster.formed(1, 2, 3);
        await cluster.run(5000);
        await cluster.leave(1);
        await cluster.formed(2, 3);
        cluster.start(1);
        while (cluster.node(2).state !== 'gather') await cluster.run(0.1);
        while (cluster.node(2).state !== state) await cluster.run(0.1);
        const from = cluster.now;
        await cluster[way](2);
        await cluster.formed(1, 3);
        expect(cluster.now - from).to.be.below(500);
      } finally {
        cluster.close();
      }
    });
  }
});

describe('the first ring of a node with host_timeout', () => {
  it('has leases, and is not formed a second time', async () => {
    const parameters = { ...DEFAULT_RING_PARAMETERS, hostTimeoutMs: 500 };
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], parameters });
    try {
      cluster.start(1);
      const node = cluster.node(1);
      let rings = 0;
      node.onConfiguration(({ kind }) => (rings += Number(kind === 'regular')));
      await cluster.run(5000);
      expect([rings, node.leaseStatus?.leaseMs]).to.deep.equal([1, 500]);
    } finally {
      cluster.close();
    }
  });
});
