import { expect } from 'chai';
import type { ServiceRing } from '../../../core/host/contract/service-ring.js';
import { definePlugin } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const NODES = [1, 2, 3];
const service = { id: 50, name: 'farewell' };

/** Node 2 leaves while frames wait for their numbers. Returns the nodes that have delivered its last message. */
async function receivers(
  before: (cluster: SimulatedCluster, send: (node: number) => void) => Promise<void>,
): Promise<number[]> {
  const rings = new Map<number, ServiceRing>();
  const received: number[] = [];
  const plugin = definePlugin({
    name: service.name,
    version: '1.0.0',
    sdk: 1,
    service,
    create: ({ ring, nodeId }) => {
      rings.set(nodeId, ring);
      const messages = [() => undefined, () => void received.push(nodeId)];
      return {
        ...service,
        priority: 1,
        version: 0,
        messages,
        stop: () => void ring.multicast(1, [new Uint8Array(3000)]),
      };
    },
  });
  const cluster = new MinimalCluster({
    nodes: NODES,
    distanceMs: () => 2,
    plugins: () => [plugin],
  });
  const send = (node: number): void => void rings.get(node)!.multicast(0, []);
  try {
    cluster.start();
    await cluster.formed(...NODES);
    // A lone sender becomes the sequencer.
    for (let i = 0; i < 30; i++) {
      send(1);
      await cluster.run(20);
    }
    await before(cluster, send);
    await cluster.leave(2);
    await cluster.formed(1, 3);
    return received.toSorted();
  } finally {
    cluster.close();
  }
}

describe('the last messages of a node that leaves', () => {
  it('are sent although the token and an earlier grant arrive before their numbers', async () => {
    for (const pauseMs of [2, 3, 4, 5]) {
      const nodes = await receivers(async (cluster, send) => {
        send(1);
        await cluster.run(pauseMs);
        send(2);
        await cluster.run(1);
      });
      expect(nodes, `after ${pauseMs} ms`).to.deep.equal([1, 3]);
    }
  });

  it("are delivered although another member's earlier grant is lost", async () => {
    const nodes = await receivers(async (cluster, send) => {
      cluster.block([1], [3]);
      send(3);
      await cluster.run(3);
      cluster.partition();
    });
    expect(nodes).to.deep.equal([1, 3]);
  });
});
