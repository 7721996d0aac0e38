import { expect } from 'chai';
import { PROCEDURES, runDeadlines } from './deadline-run.js';
import { seeds } from '../../../support/effort.js';
import { scenario } from './scenario.js';

describe('deadlines', () => {
  for (const seed of seeds(16 * PROCEDURES.length)) {
    it(`are on time after ${PROCEDURES[seed % PROCEDURES.length]}, with seed ${seed}`, async () => {
      expect((await runDeadlines(seed)).violations).to.deep.equal([]);
    });
  }

  scenario('are on time if they pass while the node that announces them leaves', async ({ two, cluster, sleep }) => {
    await two.map.set('key', 1, { ttlMs: 3000 });
    const due = cluster.now + 3000;
    await sleep(2990);
    cluster.pause(1);
    await sleep(20);
    const left = cluster.leave(1);
    cluster.resume(1);
    await left;
    for await (const { value } of two.map.watch('key')) if (value === undefined) break;
    expect(cluster.now - due).to.be.below(500);
  });

  scenario('are on time on a node that replays several with one anchor', async ({ two, cluster, sleep }) => {
    await cluster.leave(1);
    await cluster.formed(2, 3);
    // The first marks of an epoch come sooner.
    await two.map.set('old', 1, { ttlMs: 600_000 });
    await sleep(2000);
    await two.map.set('first', 1, { ttlMs: 12_000 });
    const due = cluster.now + 12_000;
    await sleep(900);
    await two.map.set('second', 1, { ttlMs: 12_000 });
    await sleep(2000);
    cluster.start();
    for await (const { value } of two.map.watch('first')) if (value === undefined) break;
    expect(cluster.now - due).to.be.within(-10, 400);
  });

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
