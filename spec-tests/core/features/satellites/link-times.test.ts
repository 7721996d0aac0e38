import { expect } from 'chai';
import { Lease } from '../../../../core/features/satellites/satellite/lease.js';
import { ManualClock } from '../../host/sync/nodes.js';
import { SatelliteCluster, TIMES } from './cluster.js';
import { World, hostOf } from './world.js';

describe('satellites: a reload that changes the link timeouts', () => {
  it('shortens the lease of a linked satellite, so that it loses quorum before the cluster removes it', async () => {
    const times = { ...TIMES, leaseMs: 30_000, goneMs: 45_000 };
    const ring = new SatelliteCluster([1, 2, 3], 1, times);
    const { cluster } = ring;
    await ring.formed();
    const { satellite } = ring.satellite(1001);
    await cluster.run(2000);
    Object.assign(times, TIMES);
    await cluster.run(2000);
    expect(satellite.quorate).to.equal(true);
    for (const node of ring.nodes) cluster.streams.cut(hostOf(node), hostOf(1001));
    await cluster.run(2 * TIMES.goneMs);
    expect(ring.tableOf(1)).to.deep.equal([]);
    expect(satellite.quorate).to.equal(false);
  });

  it('reports the end of a shortened lease on time', () => {
    const clock = new ManualClock();
    const changes: number[] = [];
    const lease = new Lease(clock, () => changes.push(clock.now()));
    lease.setDuration(30_000);
    lease.renew(0);
    lease.setDuration(3000);
    clock.advance(60_000);
    expect(changes).to.deep.equal([0, 3000]);
  });

  it('keeps links open when the heartbeat interval gets much shorter', () => {
    for (let delayMs = 0; delayMs < 1000; delayMs += 50) {
      const world = new World();
      const parent = world.parent(1);
      world.run(500);
      const { log } = world.satellite(1001, [1]);
      world.run(2000 + delayMs);
      parent.order({ kind: 'times', times: { ...TIMES, beatMs: 100 } });
      world.run(2000);
      expect(log, `after ${delayMs} ms`).to.have.length(1);
    }
  });
});
