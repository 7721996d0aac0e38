import { rejects } from 'node:assert/strict';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { invocationOf } from '../../../../../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../../../../../core/features/coordination/protocol/idempotency.js';
import { clientOf, idempotencyOf } from './keyed-calls.js';

const BUDGET = 64 * 1024;
const INBOX = defineService({
  name: 'inbox',
  limits: { maxBytes: BUDGET },
  changes: {
    put: ({ state }, key: string, share: number) => state.set(key, 'x'.repeat(share * BUDGET)),
    take: ({ state }) => state.delete('item'),
  },
});

describe('the results of two grants that remove keys', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  async function exchange(stored: number): Promise<void> {
    const { put } = (await connect(cluster.program(1))).service(INBOX);
    const consumer = await clientOf(cluster, 1, 'inbox');
    await put('stock', stored);
    for (const caller of ['shop', 'billing'] as const) {
      const flood = async (): Promise<void> => {
        for (let at = 0; at < 100; at++) {
          await put('item', 0.02);
          const idempotency = idempotencyOf({ key: `${at}`, caller });
          await consumer.call(KeyedOperations.change, { ...invocationOf('take', []), idempotency });
        }
      };
      await rejects(flood(), /idempotency key/);
    }
    await put('item', 0.23 * (1 - stored));
  }

  for (const stored of [0, 0.5]) {
    it(`leave a quarter of the room, with keys in ${100 * stored} % of the budget`, async () => {
      cluster = new SimulatedCluster({ nodes: [1], plugins: () => [INBOX] });
      cluster.start();
      await cluster.formed(1);
      await cluster.settled(exchange(stored));
    });
  }
});
