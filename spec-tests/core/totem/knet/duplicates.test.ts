import { expect } from 'chai';
import * as fc from 'fast-check';
import { DuplicateWindow } from '../../../../core/totem/knet/duplicates.js';
import { PING_BYTES, writePing } from '../../../../core/totem/knet/packet.js';
import { bringUp, listener, packetOf } from './listener.js';

function pingOf(seq: number): Uint8Array {
  const packet = new Uint8Array(PING_BYTES);
  writePing(new DataView(packet.buffer), 0, { host: 2, link: 0, sentAt: 0, seq, timed: true });
  return packet;
}

const after = (seq: number): number => (seq === 65_535 ? 1 : seq + 1);

describe('knet: copies of messages', () => {
  it('each message is new once, with copies that are late on another link, at every border of the numbers', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(1, 4090, 8185, 65_000, 65_530),
        fc.integer({ min: 0, max: 4000 }),
        fc.integer({ min: 1, max: 6000 }),
        (first, late, count) => {
          const window = new DuplicateWindow();
          const sent: number[] = [];
          let delivered = 0;
          const arrives = (seq: number): void => {
            if (!window.isNew(seq, 0)) return;
            window.delivered(seq);
            delivered++;
          };
          for (let seq: number = first, i = 0; i < count; i++, seq = after(seq)) {
            arrives(seq);
            sent.push(seq);
            if (i >= late) arrives(sent[i - late]!);
          }
          expect(delivered).to.equal(count);
        },
      ),
      { numRuns: 60 },
    );
  });

  it('a host that was restarted is heard again from 1 on, once it has said so', () => {
    const window = new DuplicateWindow();
    for (let seq = 1; seq <= 10; seq++) {
      expect(window.isNew(seq, 0)).to.equal(true);
      window.delivered(seq);
    }
    window.ping(10, true, 0);
    expect(window.isNew(1, 0)).to.equal(false);
    window.ping(0, true, 0);
    expect(window.isNew(1, 0)).to.equal(true);
    window.delivered(1);
    // The same PING arrives late over another link.
    window.ping(0, true, 1);
    expect(window.isNew(1, 0)).to.equal(false);
  });

  it('a host that restarts before its first PING with a number is received from 1 on', () => {
    const { node, take } = listener();
    bringUp(take, 2);
    for (const packet of [pingOf(0), packetOf(1), pingOf(0), packetOf(1)]) take(packet, 0);
    expect(node.counters).to.include({ receivedFrames: 2, copies: 0 });
  });

  it('a restarted host does not complete a message from before its restart', () => {
    const { node, take } = listener();
    bringUp(take, 2);
    take(pingOf(0), 0);
    take(packetOf(1, 2, 1), 0);
    take(pingOf(1), 0);
    take(pingOf(0), 0);
    take(packetOf(1, 2, 2), 0);
    expect(node.counters.receivedFrames).to.equal(0);
    take(packetOf(1, 2, 1), 0);
    expect(node.counters.receivedFrames).to.equal(1);
  });

  it('a host that was not heard for a whole round of numbers is heard', () => {
    const window = new DuplicateWindow();
    expect(window.isNew(100, 0)).to.equal(true);
    window.delivered(100);
    for (let seq = 8191; seq < 65_536; seq += 8191) window.ping(seq, false, 0);
    expect(window.isNew(100, 0)).to.equal(true);
  });
});
