import { expect } from 'chai';
import { silentLogger } from '../../core/base/logger.js';
import type { Encryption } from '../../core/config/encryption.js';
import { KeyRing } from '../../core/daemon/encryption/key-ring.js';

const OLD: Encryption = { cryptoCipher: 'aes256', cryptoHash: 'sha256', keySource: { text: 'o'.repeat(128) } };
const NEW: Encryption = { cryptoCipher: 'aes128', cryptoHash: 'sha512', keySource: { text: 'n'.repeat(128) } };

function nodeWith(encryption: Encryption): KeyRing {
  const keys = new KeyRing(silentLogger);
  keys.start(encryption);
  return keys;
}

const reaches = (from: KeyRing, to: KeyRing): boolean => to.sealer.open(from.sealer.seal(Uint8Array.of(1))) !== null;

describe('a node that has loaded a new key (knet.md 4.5)', () => {
  let node: KeyRing;
  beforeEach(() => (node = nodeWith(OLD)).load(NEW));

  it('uses it when another does, which may have forgotten the old one already', () => {
    const hasty = nodeWith(NEW);
    expect([reaches(hasty, node), reaches(node, hasty)]).to.deep.equal([true, false]);
    expect([node.followOthers(), node.followOthers()]).to.deep.equal([true, false]);
    expect([reaches(node, hasty), reaches(nodeWith(OLD), node)]).to.deep.equal([true, true]);
    node.change('use');
    node.change('forget old');
    expect([reaches(node, hasty), reaches(nodeWith(OLD), node)]).to.deep.equal([true, false]);
  });

  it('keeps to the old one for packets of that, and for those of a stranger', () => {
    const stranger = nodeWith({ ...NEW, keySource: { text: 's'.repeat(128) } });
    expect([reaches(nodeWith(OLD), node), reaches(stranger, node)]).to.deep.equal([true, false]);
    expect([node.followOthers(), reaches(node, nodeWith(OLD))]).to.deep.equal([false, true]);
  });

  it('does not take what it saw in one change for a sign in the next', () => {
    reaches(nodeWith(NEW), node);
    node.change('use');
    node.change('forget old');
    node.load(OLD);
    expect(node.followOthers()).to.equal(false);
  });
});
