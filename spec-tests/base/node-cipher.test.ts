import { expect } from 'chai';
import { nodeCipher } from '../../core/platform/node-cipher.js';
import { sodiumCipher } from '../../core/platform/sodium-cipher.js';
import { systemCipher } from '../../core/platform/system-cipher.js';
import { Random } from '../../core/sim/random.js';

const hex = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString('hex');

describe('the Cipher of node:crypto', () => {
  const random = new Random(1);
  /** A view at an odd offset. */
  const bytes = (length: number): Uint8Array =>
    Uint8Array.from({ length: length + 1 }, () => random.below(256)).subarray(1);

  it('is not used where libsodium loads', () => {
    expect(systemCipher()).to.equal(sodiumCipher);
  });

  it('hashes as libsodium does, at every length around a block', () => {
    for (const key of [undefined, bytes(16), bytes(32), bytes(64)]) {
      for (const length of [...Array(260).keys(), 4096]) {
        const first = random.below(length + 1);
        const parts = [bytes(first), bytes(length - first)];
        expect(hex(nodeCipher.hash(key, ...parts)), `${length} bytes`).to.equal(hex(sodiumCipher.hash(key, ...parts)));
      }
    }
  });

  it('agrees on keys with libsodium, and refuses the same public keys', () => {
    for (let i = 0; i < 20; i++) {
      const [own, peer] = [nodeCipher.keyPair(bytes(32)), sodiumCipher.keyPair(bytes(32))];
      expect(hex(nodeCipher.agree(own.secret, peer.publicKey)))
        .to.have.length(64)
        .and.equal(hex(sodiumCipher.agree(peer.secret, own.publicKey)));
    }
    for (const invalid of [new Uint8Array(32), new Uint8Array(32).fill(1, 0, 1), bytes(31), bytes(33)]) {
      for (const cipher of [nodeCipher, sodiumCipher]) expect(cipher.agree(bytes(32), invalid)).to.equal(undefined);
    }
  });

  it('encrypts and decrypts as libsodium does', () => {
    for (const count of [0, 1, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER]) {
      for (const length of [0, 1, 63, 64, 65, 70_000]) {
        const [key, head, message] = [bytes(32), bytes(length % 7), bytes(length)];
        const encrypted = sodiumCipher.encrypt(key, count, head, message);
        expect(hex(nodeCipher.encrypt(key, count, head, message))).to.equal(hex(encrypted));
        expect(hex(nodeCipher.decrypt(key, count, encrypted, head.length))).to.equal(hex(message));
      }
    }
  });

  it('refuses a changed, shortened or reordered message', () => {
    const key = bytes(32);
    for (const length of [0, 20]) {
      const encrypted = nodeCipher.encrypt(key, 7, bytes(4), bytes(length));
      expect(nodeCipher.decrypt(key, 8, encrypted, 4)).to.equal(undefined);
      for (const [at, byte] of encrypted.entries()) {
        expect(nodeCipher.decrypt(key, 7, encrypted.with(at, byte ^ 1), 4)).to.equal(undefined);
        expect(nodeCipher.decrypt(key, 7, encrypted.subarray(0, at), 4)).to.equal(undefined);
      }
    }
  });
});
