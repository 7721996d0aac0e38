import { expect } from 'chai';
import { satelliteKey } from '../../../../core/base/satellite-keys.js';
import { sodiumCipher } from '../../../../core/platform/sodium-cipher.js';
import type { SatellitesEngine } from '../../../../core/features/satellites/engine/index.js';
import { SatelliteCluster, TIMES, type ClusterSatellite } from './cluster.js';
import { MASTER, PORT, hostOf } from './world.js';

const ID = 1001;

describe('two machines with the id of one satellite', () => {
  let satellites: SatelliteCluster;
  beforeEach(() => (satellites = new SatelliteCluster()).formed());

  const machine = (host: number, run: number, parents = [1, 2, 3]): ClusterSatellite =>
    satellites.satellite(host, {
      nodeId: ID,
      key: satelliteKey(sodiumCipher, MASTER, ID),
      run: () => run,
      parents: () => parents.map((parent) => ({ host: hostOf(parent), port: PORT })),
    });
  const warningsOf = (node: number): string[] => {
    const engine = satellites.cluster.node(node).host.service('satellites')!.engine as SatellitesEngine;
    return engine.conflicts.conditions.map(({ text }) => text);
  };

  /** Returns which machines are quorate at the end. Two never are. */
  async function watch(ms: number, ...machines: ClusterSatellite[]): Promise<boolean[]> {
    const quorate = (): boolean[] => machines.map(({ satellite }) => satellite.quorate);
    for (let passed = 0; passed < ms; passed += 20) {
      await satellites.cluster.run(20);
      expect(quorate().filter(Boolean), `after ${passed} ms`).to.have.length.below(2);
    }
    return quorate();
  }

  for (const [when, run] of [
    ['earlier', 9],
    ['in the same second', 10],
    ['later', 11],
  ] as const) {
    it(`leave it to the first, also across a loss of its parent, if the second daemon has started ${when}`, async () => {
      const first = machine(ID, 10, [1]);
      await watch(2000, first);
      const second = machine(2001, run);
      expect(await watch(8000, first, second)).to.deep.equal([true, false]);
      expect(second.log.join()).to.include('another daemon uses this nodeid');
      for (const node of [1, 2, 3])
        expect(warningsOf(node).join()).to.include(
          `${hostOf(2001)} is refused as satellite ${ID}, because the one at ${hostOf(ID)}`,
        );
      satellites.cluster.crash(1);
      expect(await watch(10_000, first, second)).to.deep.equal([true, false]);
      first.satellite.leave();
      expect(await watch(8000, first, second)).to.deep.equal([false, true]);
      expect(warningsOf(2)).to.deep.equal([]);
    });
  }

  it('pass it on only after the lease of the first, if that is cut off', async () => {
    const first = machine(ID, 10);
    await watch(2000, first);
    for (const node of [1, 2, 3]) satellites.cluster.streams.cut(hostOf(node), hostOf(ID));
    expect(await watch(TIMES.goneMs + 6000, first, machine(2001, 11))).to.deep.equal([false, true]);
  });

  it('are not quorate together if two parents admit them at once', async () => {
    const machines = [machine(ID, 10, [1]), machine(2001, 11, [2])];
    expect((await watch(TIMES.goneMs + 3000, ...machines)).filter(Boolean)).to.have.length(1);
  });

  for (const lost of [1, 2]) {
    it(`are not quorate together if they start at once, and node ${lost} fails later`, async () => {
      const machines = [machine(ID, 10, [1]), machine(2001, 10, [2])];
      await watch(TIMES.goneMs, ...machines);
      satellites.cluster.crash(lost);
      expect((await watch(2 * TIMES.goneMs, ...machines)).filter(Boolean)).to.have.length(1);
    });
  }

  it('are not a daemon that is killed and restarts, which has quorum at once and raises no warning', async () => {
    await watch(2000, machine(ID, 10));
    expect(await watch(TIMES.leaseMs / 2, machine(ID, 11))).to.deep.equal([true]);
    expect([1, 2, 3].flatMap(warningsOf)).to.deep.equal([]);
  });
});
