import { expect } from 'chai';
import type { ServiceRing } from '../../../../core/host/contract/service-ring.js';
import { definePlugin } from '../../../../core/sdk/index.js';
import type { CmapEngine } from '../../../../core/services/cmap/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { NODES } from './cluster-map-bench.js';
import { clusterMapPlugins, cmapOf } from './cluster-map-plugins.js';

const KEY = 'cluster.count';
const service = { id: 50, name: 'reader' };

describe("a message that follows a cmap client's write", () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  for (const loss of [0, 0.1]) {
    it(`finds the value on every node, with a loss of ${loss}`, async () => {
      const rings = new Map<number, ServiceRing>();
      const seen: unknown[] = [];
      const reader = definePlugin({
        name: service.name,
        version: '1.0.0',
        sdk: 1,
        service,
        create: ({ ring, nodeId }) => {
          rings.set(nodeId, ring);
          const read = () =>
            void seen.push((cluster.node(nodeId).host.service('cmap')!.engine as CmapEngine).map.u32(KEY));
          return { ...service, priority: 1, version: 0, messages: [read] };
        },
      });
      cluster = new MinimalCluster({
        nodes: NODES,
        distanceMs: () => 2,
        plugins: (node) => [...clusterMapPlugins(node, NODES, true, true, () => undefined), reader],
      });
      cluster.start();
      await cluster.formed(...NODES);
      cluster.lose(loss);
      for (let count = 0; count < 30; count++) {
        const node = NODES[count % NODES.length]!;
        const written = cmapOf(cluster, node).set(KEY, 'u32', count);
        void written.then(() => rings.get(node)!.multicast(0, []));
        await cluster.until(() => seen.length === NODES.length, 'the message', 500);
        expect(seen.splice(0)).to.deep.equal([count, count, count]);
      }
    });
  }
});
