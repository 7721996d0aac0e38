import { expect } from 'chai';
import { describeObstacles } from '../../../../core/host/contract/departure.js';
import { SimulatedRings } from '../../../support/sim/rings.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';

describe('the gateways of a ring', () => {
  it('may stop one at a time, and an only one at any time', async () => {
    const options = { rings: { a: [1, 2, 3, 4, 5], b: [11, 12, 13] }, candidates: [1, 2, 11], wide: ['wide*'] };
    const rings = new SimulatedRings({ ...options, parameters: QUICK_RING });
    const obstacles = (asked: number, ...nodes: number[]): string =>
      describeObstacles(
        rings
          .node(asked)
          .host.checkDeparture({ nodes, kind: 'stop' })
          .filter(({ service }) => service === 'wide'),
      );
    try {
      rings.start();
      await rings.connected();
      await rings.until(() => obstacles(3, 1) + obstacles(3, 2) + obstacles(12, 11) === '', 'two working gateways');
      expect(obstacles(3, 1, 2)).to.match(/no working gateway besides nodes/);
      await rings.leave(1);
      await rings.run(3000);
      await rings.connected();
      expect(obstacles(3, 2)).to.match(/no working gateway besides node 2/);
      expect(obstacles(3, 3)).to.equal('');
    } finally {
      rings.close();
    }
  });
});
