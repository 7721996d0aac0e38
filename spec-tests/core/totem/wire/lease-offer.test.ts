import { expect } from 'chai';
import { decodeCommitToken, encodeCommitToken, type CommitToken } from '../../../../core/totem/wire/membership.js';

const ENTRY = { ringId: { representative: 1, seq: 4 }, aru: 7, highDelivered: 7, receivedFlag: 1 };
const TOKEN: CommitToken = {
  sender: 1,
  target: 2,
  tokenSeq: 1,
  ringId: { representative: 1, seq: 8 },
  retransFlag: 0,
  filled: 2,
  members: [1, 2],
  entries: [ENTRY, ENTRY],
};
/** Of Corosync's commit token with two members. */
const PLAIN_BYTES = 41 + 2 * 28;
const OFFSET = 5;

for (const littleEndian of [true, false]) {
  describe(`totem wire: the lease offer of a commit token, ${littleEndian ? 'little' : 'big'}-endian`, () => {
    const encode = (token: CommitToken): DataView => {
      const view = new DataView(new ArrayBuffer(200));
      return new DataView(view.buffer, 0, OFFSET + encodeCommitToken(view, OFFSET, token, littleEndian));
    };
    const decode = (view: DataView, length = view.byteLength - OFFSET): CommitToken | undefined =>
      decodeCommitToken(view, OFFSET, length, littleEndian);
    const offering = (timeoutMs = 400): DataView => encode({ ...TOKEN, leases: { timeoutMs, allBound: true } });

    it("is 12 bytes behind Corosync's unchanged token", () => {
      const [plain, view] = [encode(TOKEN), offering()];
      const end = OFFSET + PLAIN_BYTES;
      expect([plain.byteLength, view.byteLength]).to.deep.equal([end, end + 12]);
      expect(new Uint8Array(view.buffer, 0, end)).to.deep.equal(new Uint8Array(plain.buffer, 0, end));
      expect([0, 4, 8].map((at) => view.getUint32(end + at, littleEndian))).to.deep.equal([0x4c454131, 400, 1]);
    });

    it('is decoded as it was encoded', () => {
      expect(decode(encode(TOKEN))).to.deep.equal(TOKEN);
      for (const allBound of [true, false]) {
        const token = { ...TOKEN, leases: { timeoutMs: 400, allBound } };
        expect(decode(encode(token))).to.deep.equal(token);
      }
    });

    it('is ignored if it is truncated, or its magic or timeout is invalid', () => {
      for (const extra of [0, 11]) expect(decode(offering(), PLAIN_BYTES + extra)).to.deep.equal(TOKEN);
      for (const timeoutMs of [0, 2 ** 31]) expect(decode(offering(timeoutMs))).to.deep.equal(TOKEN);
      const other = offering();
      other.setUint8(OFFSET + PLAIN_BYTES, 0);
      expect(decode(other)).to.deep.equal(TOKEN);
    });
  });
}
