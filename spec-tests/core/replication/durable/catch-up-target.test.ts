import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { CatchUpTarget } from '../../../../core/replication/durable/catch-up-target.js';
import { Confidential } from '../../../../core/replication/durable/confidential.js';
import { Fetch } from '../../../../core/replication/durable/messages.proto.js';
import { stoppedClock } from '../../../../core/sdk/testing/core-services.js';
import { LogBench } from '../storage/log-bench.js';
import { range } from '../../../support/effort.js';

const EPOCH = 2;
const ENTRY_BYTES = 2 ** 20;

/** An entry as the source sends it. Its first byte is its index. */
function recordOf(index: number): Uint8Array {
  const record = Buffer.alloc(17, index);
  record.writeDoubleLE(EPOCH, 0);
  record.writeDoubleLE(index, 8);
  return record;
}

describe('a catch-up beside more writes than the node can hold', () => {
  it('fetches the entries that it has dropped before it counts as caught up', () => {
    const bench = new LogBench();
    bench.open();
    const { log } = bench;
    let through = 0;
    const outbox = { send: (_fn: number, fetch: Uint8Array) => ({ through } = Fetch.decode(fetch)) };
    const context = {
      log,
      outbox,
      clock: stoppedClock,
      logger: silentLogger,
      machine: { committed: 0 },
      service: { confidential: new Confidential(undefined, () => undefined) },
      transfers: {},
    };
    const target = new CatchUpTarget(context as never, { epoch: EPOCH, last: { epoch: EPOCH, index: 1 } } as never);
    const answerFetch = (): boolean => {
      const records = range(log.lastIndex + 1, through - log.lastIndex).map(recordOf);
      return target.receive({ records, last: true } as never, 1);
    };

    const entry = new Uint8Array(ENTRY_BYTES);
    for (const index of range(2, 70)) target.hold(entry.fill(index, 0, 1));
    expect([answerFetch(), answerFetch()]).to.deep.equal([false, true]);
    expect(range(1, log.lastIndex).map((index) => log.entry(index)[0])).to.deep.equal(range(1, 71));
  });
});
