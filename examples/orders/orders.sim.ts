import { expect } from 'chai';
import { runWithFaults } from 'chorale/testing';
import { seeds } from '../../spec-tests/support/effort.js';
import orders from './orders.js';

async function chargesOnce(seed: number): Promise<void> {
  const charged = new Map<string, string>();
  await runWithFaults({
    services: [new URL('./orders.ts', import.meta.url)],
    seeds: [seed],
    effects: {
      orders: {
        async charge({ id, attempt, sleep }, order: string) {
          charged.set(id, order);
          await sleep(300);
          if (attempt === 1) throw new Error('the answer was lost');
          return `receipt of ${order}`;
        },
      },
    },
    async workload(cluster) {
      const { place, revenue } = cluster.service(orders);
      await place(`A${cluster.nodeId}`, 100);
      for await (const cents of revenue.watch()) if (cents >= 300) return;
    },
    async check(cluster) {
      expect([...charged.values()]).to.have.members(['A1', 'A2', 'A3']);
      expect(await cluster.service(orders).revenue()).to.equal(300);
    },
  });
}

describe('the order service', () => {
  for (const seed of seeds(32)) it(`charges every order once under faults, with seed ${seed}`, () => chargesOnce(seed));
});
