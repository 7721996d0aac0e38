import { expect } from 'chai';
import * as fc from 'fast-check';
import {
  DATA_HEADER_BYTES,
  KnetPacket,
  PacketType,
  answerInPlace,
  sentAtOf,
  writeDataHeader,
  writePing,
} from '../../../../core/totem/knet/packet.js';
import { KNET_CAPTURES, openedCapture } from './opened.js';

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

describe('knet: packets', () => {
  for (const name of KNET_CAPTURES) {
    it(`${name}: every packet is read, and written again its header has the same bytes`, () => {
      const types = new Set<number>();
      for (const { payload } of openedCapture(name)) {
        const packet = new KnetPacket();
        expect(packet.read(viewOf(payload), 0, payload.length)).to.equal(true);
        types.add(packet.type);
        if (packet.type !== PacketType.DATA) continue;
        const written = payload.slice();
        writeDataHeader(viewOf(written), 0, { ...packet, toAll: payload[10] === 1 });
        expect(written).to.deep.equal(payload);
      }
      expect([...types]).to.include.members([PacketType.DATA, PacketType.PING, PacketType.PONG]);
    });

    it(`${name}: the answer to each PING and PMTUD is what Corosync answered`, () => {
      const asked: Uint8Array[] = [];
      let compared = 0;
      for (const { payload } of openedCapture(name)) {
        const type = payload[1]!;
        if (type === PacketType.PING || type === PacketType.PMTUD) asked.push(payload);
        if (type !== PacketType.PONG && type !== PacketType.PMTUD_REPLY) continue;
        // What is asked comes back: by it the question is known, of which some are not in the capture.
        const same = Buffer.from(payload.subarray(6));
        const question = asked
          .find((one) => one[1] === type - 1 && same.equals(one.subarray(6, payload.length)))
          ?.slice();
        if (question === undefined) continue;
        const length = answerInPlace(viewOf(question), 0, viewOf(payload).getUint16(2));
        expect(question.subarray(0, length)).to.deep.equal(payload);
        compared++;
      }
      expect(compared).to.be.above(2);
    });
  }

  it('a PING is read as it was written, and its time comes back', () => {
    const bytes = new Uint8Array(40);
    const view = viewOf(bytes);
    writePing(view, 5, { host: 3, link: 1, sentAt: 1234.5, seq: 8191, timed: false });
    const packet = new KnetPacket();
    expect(packet.read(view, 5, 26)).to.equal(true);
    expect(packet).to.include({ type: PacketType.PING, host: 3, link: 1, seq: 8191, timed: false });
    answerInPlace(view, 5, 7);
    expect(packet.read(view, 5, 26)).to.equal(true);
    expect(packet).to.include({ type: PacketType.PONG, host: 7, link: 1 });
    expect(sentAtOf(view, 5)).to.equal(1234.5);
  });

  it('what no correct host sends is refused: links, channels and pieces that cannot be', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ minLength: 0, maxLength: 40 }),
        fc.constantFrom(0, 0x81, 0x82, 0x83, 0x84, 0x85),
        (bytes, type) => {
          if (bytes.length > 1) bytes.set([1, type]);
          const packet = new KnetPacket();
          if (!packet.read(viewOf(bytes), 0, bytes.length)) return;
          expect(packet.link).to.be.below(8);
          expect(packet.fragment).to.be.within(1, packet.fragments);
          expect(packet.fragments).to.be.at.most(254);
          if (type === PacketType.DATA) expect(bytes.length).to.be.at.least(DATA_HEADER_BYTES);
        },
      ),
      { numRuns: 5000 },
    );
  });
});
