import { expect } from 'chai';
import * as fc from 'fast-check';
import { BlockPool, QueueBudget } from '../../../../../core/host/queues/block-pool.js';
import { SharedLogs } from '../../../../../core/host/queues/event-log.js';
import { EventQueue } from '../../../../../core/host/queues/event-queue.js';

const push = fc.record({ push: fc.oneof(fc.nat(300), fc.nat(70_000), fc.constantFrom(0, 65536, 1_048_576)) });
const shift = fc.record({ shift: fc.nat(20) });
type Step = { readonly push: number } | { readonly shift: number };

describe('the queue of messages that a client has no room for', () => {
  it('gives every message back as it was, in order, and accounts for all bytes', async () => {
    const budget = new QueueBudget();
    await fc.assert(
      fc.property(fc.array(fc.oneof(push, push, shift) as fc.Arbitrary<Step>, { maxLength: 200 }), (steps) => {
        const queue = new EventQueue(budget, new SharedLogs(budget));
        const expected: { length: number; fill: number }[] = [];
        const taken = (): void => {
          const { length, fill } = expected.shift()!;
          const sent: Uint8Array[] = [];
          queue.flush({ event: ([bytes]) => sent.push(bytes!) === 1, readMark: 0 });
          expect(sent[0]!.length).to.equal(length);
          expect(sent[0]!.every((byte) => byte === fill)).to.equal(true);
        };
        steps.forEach((step, i) => {
          if ('push' in step) {
            const message = new Uint8Array(step.push).fill(i);
            queue.push([message.subarray(0, step.push >> 1), message.subarray(step.push >> 1)]);
            expected.push({ length: step.push, fill: i & 255 });
          } else {
            for (let n = 0; n < step.shift && expected.length > 0; n++) taken();
          }
          expect(queue.length).to.equal(expected.length);
          expect(queue.bytes).to.equal(expected.reduce((sum, { length }) => sum + 8 + length, 0));
          // The first block counts whole until all of it is read.
          expect(budget.bytes - queue.bytes).to.be.within(0, expected.length === 0 ? 0 : 4 * 1024 * 1024);
        });
        if (expected.length % 2 === 0) while (expected.length > 0) taken();
        queue.clear();
        expect([queue.length, queue.bytes, budget.bytes]).to.deep.equal([0, 0, 0]);
      }),
      { numRuns: 100, verbose: true },
    );
  });

  it('uses the same memory again', () => {
    const pool = new BlockPool();
    const [small, large] = [pool.take(10), pool.take(100_000)];
    expect([small.length, large.length]).to.deep.equal([65536, 131072]);
    pool.give(small);
    pool.give(large);
    expect(pool.take(65536)).to.equal(small);
    expect(pool.take(65537)).to.equal(large);
    expect(pool.take(1)).not.to.equal(small);
  });

  it('reuses blocks after it was filled with blocks of another size', () => {
    const pool = new BlockPool();
    for (const block of Array.from({ length: 100 }, () => pool.take(100_000))) pool.give(block);
    const small = Array.from({ length: 100 }, () => pool.take(8192));
    for (const block of small) pool.give(block);
    const again = Array.from({ length: 100 }, () => pool.take(8192));
    expect(again.filter((block) => small.includes(block)).length).to.equal(100);
  });

  it('keeps a limited amount of it', () => {
    const pool = new BlockPool();
    const blocks = Array.from({ length: 20 }, () => pool.take(1024 * 1024));
    for (const block of blocks) pool.give(block);
    const again = Array.from({ length: 20 }, () => pool.take(1024 * 1024));
    expect(again.filter((block) => blocks.includes(block)).length).to.equal(8);
  });
});
