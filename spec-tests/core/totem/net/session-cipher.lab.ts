import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { loadNative, type NativeCryptor } from '../../../../core/platform/native.js';

const CIPHERS = ['aes256-gcm', 'chacha20-poly1305'] as const;
const KEY = new Uint8Array(128).fill(5);
const HEADER_BYTES = 16;
const TAG_BYTES = 16;

/** A node's life: its cryptor, and what it has been handed. */
class Life {
  readonly cryptor: NativeCryptor = new (loadNative().Cryptor)();
  readonly got: string[] = [];

  constructor(cipher: string, key = KEY, limit: { sessionBytes?: number } = {}) {
    this.cryptor.set(0, { cipher, hash: 'none', key, ...limit });
    this.cryptor.sendWith(0);
    this.cryptor.acceptClear(false);
  }

  say(text: string): Uint8Array {
    return this.cryptor.encrypt(Buffer.from(text));
  }

  /** Takes a packet of `from`, with what the two ask and answer. */
  hear(packet: Uint8Array, from: Life): void {
    const opened = this.cryptor.decrypt(packet, (reply) => from.hear(reply, this));
    if (opened !== null) this.got.push(Buffer.from(opened).toString());
  }
}

const sessionOf = (packet: Uint8Array): Buffer => Buffer.from(packet.subarray(0, 8));

/** Encrypts without a salt. */
function encrypt(cipher: string, session: Buffer, kind: number, counter: number, text: Buffer): Uint8Array {
  const header = Buffer.concat([session, Buffer.alloc(8)]);
  header[8] = kind;
  header.writeUInt32BE(counter, 12);
  const encryption = createCipheriv(...cipherArguments(cipher, header));
  encryption.setAAD(header, { plaintextLength: text.length });
  return Buffer.concat([header, encryption.update(text), encryption.final(), encryption.getAuthTag()]);
}

function decrypt(cipher: string, packet: Uint8Array): Buffer {
  const header = Buffer.from(packet.subarray(0, HEADER_BYTES));
  const decipher = createDecipheriv(...cipherArguments(cipher, header));
  decipher.setAAD(header, { plaintextLength: packet.length - HEADER_BYTES - TAG_BYTES });
  decipher.setAuthTag(packet.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(packet.subarray(HEADER_BYTES, -TAG_BYTES)), decipher.final()]);
}

function cipherArguments(cipher: string, header: Buffer) {
  const key = createHmac('sha256', KEY).update('chorale session 1').update(sessionOf(header)).digest();
  const nonce = Buffer.concat([Buffer.alloc(4), header.subarray(8)]);
  const name = (cipher === 'aes256-gcm' ? 'aes-256-gcm' : cipher) as 'aes-256-gcm';
  return [name, key, nonce, { authTagLength: TAG_BYTES }] as const;
}

/** The packet that the sender of `packet` encrypts with this counter. */
const laterPacket = (cipher: string, packet: Uint8Array, counter: number): Uint8Array =>
  encrypt(cipher, sessionOf(packet), 0, counter, Buffer.from('later'));

/** The 28 bits of a nonce in front of the counter. */
const prefixOf = (packet: Uint8Array): number => Buffer.from(packet).readUInt32BE(8) >>> 4;

for (const cipher of CIPHERS) {
  describe(`net: packets sealed with ${cipher} (docs/reference/network/encryption.md)`, () => {
    it('are taken once their sender has proven that it is there', () => {
      const [a, b] = [new Life(cipher), new Life(cipher)];
      for (const text of ['1', '2', '3']) b.hear(a.say(text), a);
      expect(b.got).to.deep.equal(['2', '3']);
      a.hear(b.say('x'), b);
      a.hear(b.say('y'), b);
      expect(a.got).to.deep.equal(['y']);
    });

    it('are taken once, whenever and in whatever order they come', async () => {
      await fc.assert(
        fc.property(fc.array(fc.nat(40), { minLength: 1, maxLength: 200 }), (order) => {
          const [a, b] = [new Life(cipher), new Life(cipher)];
          b.hear(a.say('first'), a);
          const packets = Array.from({ length: 41 }, (_, i) => a.say(`${i}`));
          for (const place of order) b.hear(packets[place]!, a);
          expect(b.got).to.deep.equal([...new Set(order)].map(String));
        }),
        { numRuns: 40, seed: 16 },
      );
    });

    it('of an earlier life of the sender are refused, also by a node that has never heard it', () => {
      const [old, b] = [new Life(cipher), new Life(cipher)];
      b.hear(old.say('proof'), old);
      const recorded = Array.from({ length: 5 }, (_, i) => old.say(`old ${i}`));
      b.hear(recorded[0]!, old);
      const [again, restarted] = [new Life(cipher), new Life(cipher)];
      for (const packet of recorded) {
        b.hear(packet, again);
        restarted.hear(packet, again);
      }
      expect(b.got).to.deep.equal(['old 0', ...recorded.slice(1).map((_, i) => `old ${i + 1}`)]);
      expect(restarted.got).to.deep.equal([]);
    });

    it('that an earlier life of the receiver took are refused after its restart', () => {
      const [a, restarted] = [new Life(cipher), new Life(cipher)];
      const recorded = Array.from({ length: 5 }, (_, i) => a.say(`old ${i}`));
      restarted.hear(a.say('proof'), a);
      for (const packet of recorded) restarted.hear(packet, a);
      restarted.hear(a.say('new'), a);
      expect([restarted.got, a.cryptor.takeRenewals()]).to.deep.equal([['new'], 0]);
    });

    it('of a sender that was rolled back come in a new session after the first repeated counter', () => {
      const [a, b] = [new Life(cipher), new Life(cipher)];
      const first = a.say('proof');
      b.hear(first, a);
      // What it had sent between the snapshot and its restoration.
      for (let counter = 3; counter < 50; counter++) b.hear(laterPacket(cipher, first, counter), a);
      b.got.length = 0;
      for (const text of ['repeated', 'proof', 'back']) b.hear(a.say(text), a);
      expect([b.got, a.cryptor.takeRenewals()]).to.deep.equal([['back'], 1]);
      expect(sessionOf(a.say('x'))).to.not.deep.equal(sessionOf(first));
    });

    it('have a random part in each nonce, so that a restored snapshot repeats none', () => {
      const [a, b] = [new Life(cipher), new Life(cipher)];
      a.hear(b.say('proof'), b);
      b.hear(a.say('proof'), a);
      const packets = Array.from({ length: 100 }, () => a.say('x'));
      expect(new Set(packets.map(prefixOf)).size).to.be.above(95);
      for (const packet of [...packets, ...packets]) b.hear(packet, a);
      expect(b.got).to.have.length(100);
    });

    it('are taken from 0.7.0 before it salts them, but not its announcement of a session', () => {
      const a = new Life(cipher);
      const peer = Buffer.from('96463253');
      let question!: Uint8Array;
      a.cryptor.decrypt(encrypt(cipher, peer, 0, 1, Buffer.from('hello')), (bytes) => (question = bytes));
      const challenge = decrypt(cipher, question).subarray(8);
      expect([question[8], challenge.toString('latin1', 0, 4)]).to.deep.equal([1, 'salt']);
      a.cryptor.decrypt(encrypt(cipher, peer, 3, 2, Buffer.concat([sessionOf(question), challenge])));
      expect(a.cryptor.decrypt(encrypt(cipher, peer, 0, 3, Buffer.from('data')))).to.deep.equal(Buffer.from('data'));
      const next = Buffer.from('96463254');
      expect(a.cryptor.decrypt(encrypt(cipher, next, 0, 0, Buffer.of(0)))).to.equal(null);
      expect(a.cryptor.decrypt(encrypt(cipher, next, 0, 1, Buffer.from('next')))).to.deep.equal(Buffer.from('next'));
    });

    it('come in a new session after a gap in the wall clock', async () => {
      const a = new Life(cipher);
      a.cryptor.setMaxGap(60_000);
      const session = sessionOf(a.say('first'));
      await sleep(30);
      expect(sessionOf(a.say('second'))).to.deep.equal(session);
      a.cryptor.setMaxGap(10);
      await sleep(30);
      expect(sessionOf(a.say('third'))).to.not.deep.equal(session);
    });

    it('change their session within its byte limit, and none is lost or taken twice', () => {
      const [a, b, late] = [new Life(cipher, KEY, { sessionBytes: 1000 }), new Life(cipher), new Life(cipher)];
      b.hear(a.say('proof'), a);
      const packets = Array.from({ length: 300 }, (_, i) => a.say(`${i}`));
      const bytes = new Map<string, number>();
      for (const packet of packets) {
        const session = sessionOf(packet).toString('hex');
        bytes.set(session, (bytes.get(session) ?? 0) + packet.length);
      }
      expect(Math.max(...bytes.values())).to.be.at.most(1000);
      const order = packets.map((_, i) => i ^ 3);
      for (const i of [...order, ...order]) for (const receiver of [b, late]) receiver.hear(packets[i]!, a);
      expect([b.got, late.got, a.cryptor.takeRenewals()]).to.deep.equal([order.map(String), [], 0]);
    });

    it('that were changed, cut, or sealed with another key are nobody’s', async () => {
      const [a, b, other] = [new Life(cipher), new Life(cipher), new Life(cipher, new Uint8Array(128))];
      b.hear(a.say('proof'), a);
      await fc.assert(
        fc.property(fc.nat(), fc.nat(7), (at, bit) => {
          const packet = a.say('some text');
          packet[at % packet.length]! ^= 1 << bit;
          b.hear(packet, a);
          b.hear(a.say('some text').subarray(0, at % packet.length), a);
          other.hear(a.say('some text'), a);
        }),
        { numRuns: 300, seed: 16 },
      );
      expect([...b.got, ...other.got]).to.deep.equal([]);
    });

    it('have the bytes that are described', () => {
      const packet = Buffer.from(new Life(cipher).say('text'));
      expect(packet.toString('hex', 8, 16)).to.match(/^[89a-f].{6}000000001$/);
      expect(decrypt(cipher, packet).toString()).to.equal('text');
    });

    it('of endlessly many senders cost a bounded amount of memory', () => {
      const b = new Life(cipher);
      const before = process.memoryUsage().rss;
      for (let i = 0; i < 6000; i++) b.cryptor.decrypt(new Life(cipher).say('x'));
      expect((process.memoryUsage().rss - before) / 2 ** 20).to.be.below(60);
      expect(b.got).to.deep.equal([]);
    });
  });
}
