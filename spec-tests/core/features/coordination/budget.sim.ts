import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService, type PluginContext } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { BUDGET_BYTES } from '../../../../core/base/budget-settings.js';
import { AgreedBudget } from '../../../../core/features/coordination/budget/agreed-budget.js';
import { BudgetAnnouncement } from '../../../../core/features/coordination/budget/announcement.proto.js';
import {
  refusalOf,
  sessionKeyBytes,
  timerBytes,
  type Budget,
  type Usage,
} from '../../../../core/features/coordination/budget/budget.js';
import { storedSize } from '../../../../core/features/coordination/engine/map/entry.js';
import { invocationOf } from '../../../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../../../core/features/coordination/protocol/idempotency.js';
import { FIXED_LIMITS } from '../../../../core/migrations/log-rules/fixed-limits.js';
import { clientOf, idempotencyOf } from './daemon/http/keyed-calls.js';
import { runBudget } from './budget-run.js';
import { runHeap } from './heap-run.js';
import { seeds } from '../../../support/effort.js';

const MIB = 2 ** 20;
const EMPTY: Usage = { size: 0, bytes: 0, storedBytes: 0, heapBytes: 0 };

/** The budget of members with these announcements. */
function agreed(...members: Partial<BudgetAnnouncement>[]): Budget {
  const encoded = members.map((one) => BudgetAnnouncement.encode({ bytes: 0, heapBytes: 4096 * MIB, ...one }));
  const participants = () => new Map(encoded.map((announcement, at) => [at + 1, { run: 1, announcement }]));
  const host = { subject: '', setting: 'budget.map', participants, defaultBytes: () => BUDGET_BYTES.default };
  return new AgreedBudget({} as PluginContext, host).current;
}

function refusal(budget: Budget, size: number, key: string, valueBytes: number): string | undefined {
  const heapBytes = size * (timerBytes(key) + sessionKeyBytes(key));
  const after = { size, bytes: size * valueBytes, storedBytes: size * storedSize(key, valueBytes), heapBytes };
  return refusalOf('it', budget, EMPTY, after)?.message;
}

describe('a budget', () => {
  for (const seed of seeds(16, [100, 101])) {
    it(`bounds keys and results, seed ${seed}`, async () => {
      expect((await runBudget(seed)).violations).to.deep.equal([]);
    });
  }

  it('bounds the timers of all services together', async () => {
    expect((await runHeap(1)).violations).to.deep.equal([]);
  });

  it('holds a million small keys that expire, unless a heap is too small, and the largest state of 0.5.0 on any', () => {
    const small = agreed({}, { heapBytes: 256 * MIB });
    expect(refusal(agreed({}), 1e6, 'k'.repeat(40), 100)).to.equal(undefined);
    expect(refusal(small, 1e6, 'k', 1)).to.contain('smallest heap, 64 MiB');
    expect(refusal(small, FIXED_LIMITS.size, 'k'.repeat(1024), FIXED_LIMITS.bytes / FIXED_LIMITS.size)).to.equal(
      undefined,
    );
  });

  it('gives way to the fixed limits in an epoch whose member or absent node knew no budget', () => {
    const outdated = (...nodes: number[]) => ({ outdated: { nodes } });
    expect(refusal(agreed({}, { heapBytes: 0 }), 100_001, 'k', 1)).to.contain('100,000 keys');
    expect(agreed({}, outdated(3)).isFixed).to.equal(true);
    expect(agreed(outdated(3), outdated()).isFixed).to.equal(false);
    expect(agreed(outdated(3), outdated(3), {}).isFixed).to.equal(false);
  });

  it('leaves room for a producer whose consumer keeps the result of each removal', async () => {
    const service = defineService({
      name: 'inbox',
      limits: { maxBytes: BUDGET_BYTES.min },
      changes: {
        put: ({ state }, bytes: number) => state.set('item', 'x'.repeat(bytes)),
        take: ({ state }) => state.delete('item'),
      },
    });
    const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [service] });
    const exchange = async (): Promise<void> => {
      const producer = (await connect(cluster.program(1))).service(service);
      const consumer = await clientOf(cluster, 1, 'inbox');
      const take = (key: string) =>
        consumer.call(KeyedOperations.change, { ...invocationOf('take', []), idempotency: idempotencyOf({ key }) });
      const flood = async (): Promise<void> => {
        for (let at = 0; at < 100; at++) await producer.put(2000).then(() => take(`${at}`));
      };
      await rejects(flood(), { code: 'TOO_MANY_IDEMPOTENCY_KEYS' });
      await producer.put(0.4 * BUDGET_BYTES.min);
    };
    try {
      cluster.start();
      await cluster.formed(1);
      await cluster.settled(exchange());
    } finally {
      cluster.close();
    }
  });

  it('comes from the definition, and lets a periodic timer go on in a full service', async () => {
    const service = defineService({
      name: 'small',
      limits: { maxBytes: BUDGET_BYTES.min },
      changes: {
        begin({ state, timers }) {
          state.set('ticks', 0);
          timers.start('tick', 100, 'tick');
        },
        put: ({ state }, bytes: number) => state.set(`k${state.count('k')}`, 'x'.repeat(bytes)),
      },
      reads: { sizes: ({ state }) => [state.count(), state.get<number>('ticks')!] },
      timers: {
        tick({ state, timers }) {
          state.set('ticks', state.get<number>('ticks')! + 1);
          timers.start('tick', 100, 'tick');
        },
      },
    });
    const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [service] });
    try {
      cluster.start();
      await cluster.formed(1);
      const client = (await cluster.settled(connect(cluster.program(1)))).service(service);
      await cluster.settled(Promise.all([client.begin(), client.put(32_000), client.put(32_500)]));
      const message = /service small is full, .* 64 KiB: .* budget\.services\.small/;
      await rejects(cluster.settled(client.put(100)), { code: 'LIMIT_EXCEEDED', message });
      await cluster.run(1500);
      const [count, ticks] = await cluster.settled(client.sizes());
      expect(count).to.equal(3);
      expect(ticks).to.be.above(10);
    } finally {
      cluster.close();
    }
  });
});
