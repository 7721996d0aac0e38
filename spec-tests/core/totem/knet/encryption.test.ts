import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { on, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { TRANSMIT_FIELDS, loadNative, type NativeCryptor } from '../../../../core/platform/native.js';
import { CAPTURES, readCapture } from '../../../support/pcap.js';
import { openedCapture } from './opened.js';

const CIPHERS = ['none', 'aes128', 'aes192', 'aes256'];
const HASHES = ['md5', 'sha1', 'sha256', 'sha384', 'sha512'];

function cryptorOf(cipher: string, hash: string, key: Uint8Array): NativeCryptor {
  const cryptor = new (loadNative().Cryptor)();
  cryptor.set(0, { cipher, hash, key });
  cryptor.sendWith(0);
  cryptor.acceptClear(false);
  return cryptor;
}

describe('knet: encryption in the addon', () => {
  it('opens the example of the format', () => {
    const cryptor = cryptorOf(
      'aes256',
      'sha256',
      Uint8Array.from({ length: 128 }, (_, i) => i),
    );
    const sealed =
      'a0a1a2a3a4a5a6a7a8a9aaabacadaeaf5cc45caa2310ea403df2b4e02fd33bf4be8e845d1414900a099ef2c7f4e76c94969aed51de2fcd3ef57bed8ecd340ae4ac82354ce3889a91d344e4e57b56bbaa';
    const packet = Buffer.from(cryptor.decrypt(Buffer.from(sealed, 'hex'))!).toString('hex');
    expect(packet).to.equal('0181000300000111000000000000002200000000000000010201');
  });

  it('opens what Corosync sent before, during and after a change of the key', () => {
    const cryptor = cryptorOf('aes256', 'sha256', readFileSync(new URL('knet-test-authkey', CAPTURES)));
    const next = { cipher: 'aes128', hash: 'sha512', key: readFileSync(new URL('knet-test-authkey-2', CAPTURES)) };
    cryptor.set(1, next);
    const opened = openedCapture('knet-rekey.pcap');
    readCapture('knet-rekey.pcap').forEach(({ payload }, i) => {
      expect(new Uint8Array(cryptor.decrypt(payload)!)).to.deep.equal(opened[i]!.payload);
    });
  });

  for (const cipher of CIPHERS) {
    for (const hash of HASHES) {
      it(`${cipher} with ${hash}: opens what it sealed, and nothing that was changed since`, async () => {
        const cryptor = cryptorOf(cipher, hash, new Uint8Array(128).fill(7));
        const other = cryptorOf(cipher, hash, new Uint8Array(128).fill(8));
        await fc.assert(
          fc.property(fc.uint8Array({ minLength: 1, maxLength: 2000 }), fc.nat(), fc.nat(7), (packet, at, bit) => {
            const sealed = cryptor.encrypt(packet);
            expect(new Uint8Array(cryptor.decrypt(sealed)!)).to.deep.equal(packet);
            expect(other.decrypt(sealed)).to.equal(null);
            sealed[at % sealed.length]! ^= 1 << bit;
            expect(cryptor.decrypt(sealed)).to.equal(null);
            expect(cryptor.decrypt(sealed.subarray(0, at % sealed.length))).to.equal(null);
          }),
          { numRuns: 40, seed: 16 },
        );
      });
    }
  }

  for (const bits of [128, 192, 256]) {
    it(`aes${bits}: node:crypto decrypts each packet of a batch, and no IV is used twice`, async () => {
      const key = Uint8Array.from({ length: 128 }, (_, i) => i);
      const { Arena, UdpEndpoints } = loadNative();
      const arena = new Arena(2048, 8, 1);
      const plaintext = Buffer.from(arena.arena, 0, 2048);
      plaintext.forEach((_, i) => (plaintext[i] = i % 251));
      const receiver = createSocket('udp4').bind(0, '127.0.0.1');
      await once(receiver, 'listening');
      const packets = on(receiver, 'message');
      const endpoints = new UdpEndpoints(arena, () => {});
      const ivs = new Set<string>();
      // One long packet among short ones is encrypted on its own, and packets of similar lengths are interleaved.
      const batches = [[1], [16], [1400, 15, 32], new Array<number>(50).fill(1400)];
      batches.push(
        ...(await fc.sample(fc.array(fc.integer({ min: 1, max: 1400 }), { maxLength: 60, size: 'max' }), {
          numRuns: 20,
          seed: 41,
        })),
      );
      try {
        endpoints.bind({ address: '127.0.0.1', port: 0, role: 'send' });
        endpoints.setDestinations([{ address: '127.0.0.1', port: receiver.address().port, inAll: true }]);
        endpoints.setCryptor(cryptorOf(`aes${bits}`, 'sha256', key));
        for (const lengths of batches) {
          lengths.forEach((length, i) => endpoints.transmit.set([0, length, 0, 0, i, 0], i * TRANSMIT_FIELDS));
          endpoints.flush(lengths.length);
          for (const [i, length] of lengths.entries()) {
            const [packet] = (await packets.next()).value as [Buffer];
            const [iv, ciphertext, mac] = [packet.subarray(0, 16), packet.subarray(16, -32), packet.subarray(-32)];
            expect(mac).to.deep.equal(createHmac('sha256', key).update(iv).update(ciphertext).digest());
            const decipher = createDecipheriv(`aes-${bits}-cbc`, key.subarray(0, bits / 8), iv);
            const decrypted = Buffer.concat([decipher.update(ciphertext), decipher.final()]);
            expect(decrypted.equals(plaintext.subarray(i, i + length)), `packet ${i} of ${lengths.join()}`).to.equal(
              true,
            );
            ivs.add(iv.toString('hex'));
          }
        }
      } finally {
        endpoints.close();
        receiver.close();
      }
      expect(ivs.size).to.equal(batches.flat().length);
    });
  }

  it('refuses wrong padding behind a right HMAC, and decrypts the next packet', () => {
    const key = new Uint8Array(128).fill(7);
    const cryptor = cryptorOf('aes256', 'sha256', key);
    const withLastBytes = (...last: number[]): Buffer => {
      const iv = Buffer.alloc(16, 1);
      const cipher = createCipheriv('aes-256-cbc', key.subarray(0, 32), iv).setAutoPadding(false);
      const body = Buffer.concat([
        iv,
        cipher.update(Buffer.concat([Buffer.alloc(32 - last.length, 17), Buffer.from(last)])),
      ]);
      return Buffer.concat([body, createHmac('sha256', key).update(body).digest()]);
    };
    for (const last of [[0], [17], [255], [1, 2]]) {
      expect(cryptor.decrypt(withLastBytes(...last)), last.join()).to.equal(null);
      expect(cryptor.decrypt(withLastBytes(2, 2))).to.deep.equal(Buffer.alloc(30, 17));
    }
  });

  it('refuses a key that is too short, and names that are none', () => {
    const cryptor = new (loadNative().Cryptor)();
    const key = new Uint8Array(16);
    expect(() => cryptor.set(0, { cipher: 'aes256', hash: 'sha256', key })).to.throw(
      'The key is too short for aes256.',
    );
    expect(() => cryptor.set(0, { cipher: 'des', hash: 'sha256', key })).to.throw('There is no cipher des');
    expect(() => cryptor.set(8, { cipher: 'aes128', hash: 'sha256', key })).to.throw('A key slot must be 0 to 7.');
    expect(() => cryptor.set(0, { cipher: 'aes128', hash: 'sha256', key: 'text' as never })).to.throw('Uint8Array');
  });

  it('takes clear packets only while it is told to', () => {
    const cryptor = cryptorOf('aes256', 'sha256', new Uint8Array(128));
    const packet = Buffer.from('clear');
    expect(cryptor.decrypt(packet)).to.equal(null);
    cryptor.acceptClear(true);
    expect(cryptor.decrypt(packet)).to.deep.equal(packet);
  });
});
