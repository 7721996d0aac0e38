import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import type { Encryption } from '../../../core/daemon/config/encryption.js';
import { KeyRing } from '../../../core/daemon/encryption/key-ring.js';
import { PacketWatch } from '../../../core/daemon/encryption/packet-watch.js';

const keyOf = (letter: string, isOwn = false): Encryption => ({
  cryptoCipher: isOwn ? 'aes256-gcm' : 'aes256',
  cryptoHash: isOwn ? 'none' : 'sha256',
  keySource: { text: letter.repeat(128) },
});

function nodeWith(encryption: Encryption): KeyRing {
  const keys = new KeyRing(silentLogger);
  keys.start(encryption);
  return keys;
}

describe('suspect packets', () => {
  let now: number;
  let keys: KeyRing;
  let file: Encryption | Error;
  let reads: number;
  let seen: string[];
  let lines: string[];
  let watch: PacketWatch;

  beforeEach(() => {
    [now, reads, seen, lines, file] = [0, 0, [], [], keyOf('a')];
    keys = nodeWith(file);
    watch = new PacketWatch({
      keys,
      totem: () => ({ tokenMs: 3000, transport: 'knet', blockUnlistedIps: true }),
      readEncryption: async () => {
        reads++;
        if (file instanceof Error) throw file;
        return file;
      },
      keysSeen: (ids) => seen.push(...ids),
      now: () => now,
      log: { enabled: () => true, log: (_severity, text) => void lines.push(text) },
    });
  });

  async function arrives(address: string, undecryptable?: Uint8Array): Promise<void> {
    watch.poll([{ address, port: 5405, packets: 2, ...(undecryptable && { undecryptable }) }]);
    await turn();
    now += 500;
  }

  const packetOf = (encryption: Encryption): Uint8Array => nodeWith(encryption).cryptor.encrypt(new Uint8Array(40));

  for (const isOwn of [false, true]) {
    it(`load the file's ${keyOf('b', isOwn).cryptoCipher} key only if it decrypts them`, async () => {
      file = keyOf('b', isOwn);
      for (const packet of [new Uint8Array(100), packetOf(keyOf('c', isOwn)), new Uint8Array(100)]) {
        await arrives('10.0.0.2', packet);
      }
      expect([keys.accepted.length, seen, reads]).to.deep.equal([1, [], 2]);
      await arrives('10.0.0.3', packetOf(file));
      await arrives('10.0.0.2', new Uint8Array(100));
      expect([keys.accepted.length, seen]).to.deep.equal([2, [nodeWith(file).sending]]);
    });
  }

  it('never turn encryption off', async () => {
    file = { cryptoCipher: 'none', cryptoHash: 'none' };
    await arrives('10.0.0.2', new Uint8Array(100));
    expect([reads, keys.accepted.length]).to.deep.equal([1, 1]);
  });

  it('load the key a second after a broken file was repaired', async () => {
    file = new Error('syntax');
    await arrives('10.0.0.2', packetOf(keyOf('b')));
    file = keyOf('b');
    for (let i = 0; i < 2; i++) await arrives('10.0.0.2', packetOf(file));
    expect(keys.accepted).to.have.length(2);
  });

  it('are all counted, logged once a minute for each sender, and shown for a minute', async () => {
    for (let i = 0; i < 70; i++) {
      await arrives('10.0.0.2', new Uint8Array(100));
      await arrives('10.9.9.9');
    }
    expect(lines.filter((line) => line.includes('Unable to decrypt packet from 10.0.0.2:5405'))).to.have.length(2);
    expect(lines.filter((line) => line.includes('Packet rejected from 10.9.9.9:5405'))).to.have.length(2);
    expect(watch.rejected.view).to.deep.equal({
      undecryptablePackets: 140,
      undecryptable: [{ address: '10.0.0.2', persistent: true }],
      unlistedPackets: 140,
      unlisted: [{ address: '10.9.9.9', persistent: true }],
    });
    now += 60_000;
    expect(watch.rejected.view).to.deep.include({ undecryptable: [], unlisted: [], unlistedPackets: 140 });
  });

  it('of many unlisted addresses fill neither the log nor memory, and do not have the file read', async () => {
    for (let i = 0; i < 100; i++) await arrives(`10.9.9.${i}`);
    const { unlisted, unlistedPackets } = watch.rejected.view;
    expect([lines.length, unlisted.length, unlistedPackets, reads]).to.deep.equal([8, 8, 200, 0]);
    expect(unlisted.some(({ persistent }) => persistent)).to.equal(false);
  });
});
