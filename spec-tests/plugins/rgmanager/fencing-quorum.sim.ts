import { expect } from 'chai';
import type { QuorumKeys } from '../../core/replication/durable/journal-cluster.js';
import { times } from '../../support/effort.js';
import { ManagerCluster, service } from './cluster.js';

const RULES: readonly (readonly [nodes: number, quorum: QuorumKeys, left: number])[] = [
  [3, {}, 2],
  [2, { two_node: 1 }, 1],
  [2, {}, 2],
  [2, { auto_tie_breaker: 1 }, 1],
  [5, {}, 3],
  [4, { last_man_standing: 1, last_man_standing_window: 1000 }, 2],
];

describe('fencing after stops that fail on all nodes at once', function () {
  this.timeout(120_000);

  for (const [nodes, quorum, left] of RULES.slice(0, Math.max(2, times(RULES.length))))
    it(`leaves ${left} of ${nodes} nodes, with quorum, under ${JSON.stringify(quorum)}`, async () => {
      const rm = Array.from({ length: nodes }, (_, at) => service(`s${at}`, { fence_on_stop_failure: '1' }));
      const world = new ManagerCluster({ nodes, quorum, rm });
      world.start(...world.ids);
      await world.reaches('s0', 'started');
      await world.settle();
      world.behaviour = () => 'fails';
      await world.cluster.run(25_000);
      expect([...world.up].map((id) => world.engine(id).quorum.quorate)).to.deep.equal(Array(left).fill(true));
      world.cluster.close();
    });
});
