import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import type { Encryption } from '../../../core/daemon/config/encryption.js';
import { KeyRing } from '../../../core/daemon/encryption/key-ring.js';
import { loadNative } from '../../../core/platform/native.js';

const inline = (letter: string, cryptoCipher: Encryption['cryptoCipher'] = 'aes256'): Encryption => ({
  cryptoCipher,
  cryptoHash: cryptoCipher === 'aes256-gcm' ? 'none' : 'sha256',
  keySource: { text: letter.repeat(128) },
});
const CLEAR: Encryption = { cryptoCipher: 'none', cryptoHash: 'none' };

function nodeWith(encryption: Encryption): KeyRing {
  const keys = new KeyRing(silentLogger);
  keys.start(encryption);
  return keys;
}

type Sender = Pick<KeyRing, 'cryptor'>;

function reaches(from: Sender, to: Sender): boolean {
  let isAuthentic = false;
  return to.cryptor.decrypt(from.cryptor.encrypt(Uint8Array.of(1)), () => (isAuthentic = true)) !== null || isAuthentic;
}

describe('the keys of a node', () => {
  it('decrypt with every accepted key, and report which ones were seen', () => {
    const [node, ...others] = ['a', 'a', 'b', 'c', 'd'].map((letter) => nodeWith(inline(letter))) as [
      KeyRing,
      ...KeyRing[],
    ];
    node.load(inline('b'));
    node.load(inline('c'));
    expect(others.map((other) => reaches(other, node))).to.deep.equal([true, true, true, false]);
    expect([node.takeSeen(), node.takeSeen()]).to.deep.equal([[others[1]!.sending, others[2]!.sending], []]);
    node.sendWith(node.wanted);
    node.retire(others[0]!.sending);
    expect(others.map((other) => reaches(other, node))).to.deep.equal([false, true, true, false]);
    expect(others.map((other) => reaches(node, other))).to.deep.equal([false, false, true, false]);
  });

  it('accept cleartext only while no encryption is among them', () => {
    const node = nodeWith(inline('a'));
    const acceptsClear = (): boolean => node.cryptor.decrypt(Uint8Array.of(1)) !== null;
    expect(acceptsClear()).to.equal(false);
    node.load(CLEAR);
    const none = node.wanted;
    expect(acceptsClear()).to.equal(true);
    node.load(inline('a'));
    node.retire(none);
    expect(acceptsClear()).to.equal(false);
  });

  it('have a lease key each, the one for sending first, and announce every change', () => {
    const [a, b] = [nodeWith(inline('a')).leaseKeys[0], nodeWith(inline('b')).leaseKeys[0]];
    const node = nodeWith(inline('a'));
    const first = node.sending;
    const announced: unknown[] = [];
    node.keysChanged = () => announced.push(node.leaseKeys);
    node.load(CLEAR);
    node.load(inline('b'));
    node.sendWith(node.wanted);
    node.retire(first);
    expect(announced).to.deep.equal([
      [a, null],
      [a, null, b],
      [b, a, null],
      [b, null],
    ]);
  });

  it('are limited in number, and stay as they are when one more is refused', () => {
    const node = nodeWith(inline('a'));
    for (const letter of 'bcdefgh') node.load(inline(letter));
    const { wanted } = node;
    expect(() => node.load(inline('i'))).to.throw('8 keys are still in use');
    expect([node.wanted, node.accepted.length]).to.deep.equal([wanted, 8]);
  });

  describe('with an inline key', () => {
    function endingIn(byte: number, cipher: string, hash: string): Sender {
      const cryptor = new (loadNative().Cryptor)();
      cryptor.set(0, { cipher, hash, key: Buffer.concat([Buffer.from('a'.repeat(128)), Uint8Array.of(byte)]) });
      cryptor.sendWith(0);
      cryptor.acceptClear(false);
      return { cryptor };
    }

    it('end it as Corosync does', () => {
      const node = nodeWith(inline('a'));
      const corosync = endingIn(0, 'aes256', 'sha256');
      expect([reaches(node, corosync), reaches(corosync, node)]).to.deep.equal([true, true]);
    });

    it("end it with 0xdb for Chorale's own ciphers", () => {
      expect(reaches(nodeWith(inline('a', 'aes256-gcm')), endingIn(0xdb, 'aes256-gcm', 'none'))).to.equal(true);
    });
  });
});
