import { expect } from 'chai';
import type { OrderChunk } from '../../../../core/replication/order-log/order-log.js';
import { EntryType } from '../../../../core/features/satellites/link/entries.js';
import { OrderTap } from '../../../../core/features/satellites/engine/order-tap.js';
import { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';

describe('satellites: what they may be told of the order', () => {
  it('leads to a new ring by a step that ends in one frame on all nodes, when it is known what is missing in it', () => {
    const chunks: OrderChunk[] = [];
    const waiting: (() => void)[] = [];
    let highDelivered = 10;
    let safeThrough = 0;
    const tap = new OrderTap({
      clock: new VirtualClock(new Scheduler(), 1),
      position: () => ({ highDelivered, safeThrough }),
      afterToken: (listener) => waiting.push(listener),
      tell: (chunk) => chunks.push(chunk),
    });
    const passToken = (): void => waiting.splice(0).forEach((listener) => listener());
    tap.begin({ representative: 1, seq: 4 });
    tap.add(EntryType.COMPLETED, () => undefined);
    tap.completed();
    highDelivered = safeThrough = 12;
    tap.add(EntryType.MESSAGE, () => undefined);
    passToken();
    expect(chunks).to.deep.equal([]);
    tap.compared([1001]);
    passToken();
    expect(chunks.map(({ through, unheard }) => ({ through, unheard }))).to.deep.equal([
      { through: 10, unheard: [1001] },
    ]);
  });
});
