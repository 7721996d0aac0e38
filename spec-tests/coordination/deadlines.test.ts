// @simulation
// @minutes 2
import { expect } from 'chai';
import { PROCEDURES, runDeadlines } from '../sim/mutations/deadline-run.js';
import { seeds } from '../support/effort.js';
import { scenario } from './scenario.js';

describe('deadlines', () => {
  for (const seed of seeds(16 * PROCEDURES.length)) {
    it(`are on time after ${PROCEDURES[seed % PROCEDURES.length]}, with seed ${seed}`, async () => {
      expect((await runDeadlines(seed)).violations).to.deep.equal([]);
    });
  }

  for (const cause of ['disks', 'node']) {
    scenario(
      `count short stalls of the ${cause}, which expire no refreshed key`,
      async ({ one, two, cluster, sleep }) => {
        const stall = (isOn: boolean): void => {
          if (cause === 'node') cluster[isOn ? 'pause' : 'resume'](2);
          else for (const node of [1, 2, 3]) cluster.disk(node).trouble = isOn ? 'hangs' : undefined;
        };
        const began = cluster.now;
        await one.map.set('left', 1, { ttlMs: 12_000 });
        const refresh = async (): Promise<void> => {
          for (let ifRevision = 0; cluster.now < began + 11_000; await sleep(450))
            ifRevision = (await two.map.set('refreshed', 1, { ttlMs: 1000, ifRevision })).revision;
        };
        const stalls = async (): Promise<void> => {
          for (let round = 0; round < 6; round++) {
            await sleep(100 + 70 * round);
            stall(true);
            await sleep(1400);
            stall(false);
          }
        };
        await Promise.all([refresh(), stalls()]);
        for await (const { value } of one.map.watch('left')) if (value === undefined) break;
        expect(cluster.now - began).to.be.within(12_000, 12_500);
      },
    );
  }
});
