import { expect } from 'chai';
import { payloadBytes } from '../../../../core/totem/knet/sizes.js';

/** With a cipher or without, digest; over IPv4 and IPv6 with an MTU of 1500, and over IPv4 with 9000. */
const ROWS = [
  [false, 0, 1446, 1426, 8946],
  [false, 32, 1414, 1394, 8914],
  [true, 16, 1413, 1381, 8901],
  [true, 20, 1397, 1381, 8901],
  [true, 32, 1397, 1365, 8885],
  [true, 48, 1381, 1349, 8869],
  [true, 64, 1365, 1333, 8853],
] as const;

describe('knet: how much of a message a packet carries', () => {
  for (const [isEncrypted, digestBytes, over4, over6, jumbo] of ROWS) {
    it(`${isEncrypted ? 'encrypted' : 'clear'}, with a digest of ${digestBytes} bytes, is Corosync's`, () => {
      const overhead = { isEncrypted, digestBytes };
      const sizes = [payloadBytes(1500, 4, overhead), payloadBytes(1500, 6, overhead), payloadBytes(9000, 4, overhead)];
      expect(sizes).to.deep.equal([over4, over6, jumbo]);
    });
  }
});
