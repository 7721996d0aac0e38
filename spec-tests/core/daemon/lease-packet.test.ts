import { expect } from 'chai';
import { decodePacket, encodePacket, PACKET_BYTES } from '../../../core/daemon/leases/packet.js';
import type { LeaseMessage } from '../../../core/totem/failure/lease-agent.js';

const KEY = Buffer.alloc(32, 1);
const OTHER_KEY = Buffer.alloc(32, 2);
const REQUEST: LeaseMessage = {
  kind: 'request',
  from: 0xfffffffe,
  to: 2,
  durationMs: 400,
  incarnation: 2 ** 47 + 1,
  sentAt: 1234.5,
};

describe('daemon: lease packets', () => {
  it('are decoded as they were encoded, with and without a key', () => {
    for (const key of [KEY, null]) {
      for (const message of [REQUEST, { ...REQUEST, kind: 'grant' } as const]) {
        expect(decodePacket(encodePacket(message, key), [key])).to.deep.equal(message);
      }
    }
  });

  it('are rejected with a wrong key, or if only one side has a key', () => {
    for (const keys of [[OTHER_KEY], [null], []])
      expect(decodePacket(encodePacket(REQUEST, KEY), keys)).to.equal(undefined);
    expect(decodePacket(encodePacket(REQUEST, null), [KEY])).to.equal(undefined);
  });

  it('are accepted with any of several keys, as during a key rotation', () => {
    for (const key of [KEY, OTHER_KEY])
      expect(decodePacket(encodePacket(REQUEST, key), [KEY, OTHER_KEY])).to.deep.equal(REQUEST);
  });

  it('are rejected if any byte is changed or the length is wrong', () => {
    const packet = encodePacket(REQUEST, KEY);
    for (let at = 0; at < PACKET_BYTES; at++) {
      const damaged = Buffer.from(packet);
      damaged[at] = packet[at]! ^ 1;
      expect(decodePacket(damaged, [KEY]), `byte ${at}`).to.equal(undefined);
      expect(decodePacket(packet.subarray(0, at), [KEY]), `${at} bytes`).to.equal(undefined);
    }
    expect(decodePacket(Buffer.concat([packet, Buffer.alloc(1)]), [KEY])).to.equal(undefined);
  });

  it('are rejected without a key too if the magic, the kind or the time is invalid', () => {
    for (const at of [0, 11])
      expect(decodePacket(encodePacket(REQUEST, null).fill(3, at, at + 1), [null])).to.equal(undefined);
    for (const sentAt of [-1, NaN, Infinity])
      expect(decodePacket(encodePacket({ ...REQUEST, sentAt }, null), [null])).to.equal(undefined);
  });
});
