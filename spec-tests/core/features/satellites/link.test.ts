import { expect } from 'chai';
import * as fc from 'fast-check';
import { satelliteKey, masterKey } from '../../../../core/base/satellite-keys.js';
import { sodiumCipher as cipher } from '../../../../core/platform/sodium-cipher.js';
import { ByteQueue } from '../../../../core/features/satellites/link/byte-queue.js';
import { FrameReader, FrameEncryptor } from '../../../../core/features/satellites/link/frames.js';
import {
  Answer,
  Wish,
  decryptHello,
  encryptHello,
  encryptWelcome,
  takeHello,
  takeWelcome,
  type EncryptedHello,
} from '../../../../core/features/satellites/link/handshake.js';
import { frameKey, helloKey, welcomeKey } from '../../../../core/features/satellites/link/keys.js';

const begin = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex', 0, 8);
const queueOf = (...parts: Uint8Array[]): ByteQueue => {
  const queue = new ByteQueue();
  for (const part of parts) queue.push(part);
  return queue;
};

const key = satelliteKey(cipher, masterKey(cipher, new Uint8Array(256).fill(0x41)), 1001);
const own = cipher.keyPair(new Uint8Array(32).fill(1));
const place = { ringId: { representative: 1, seq: 20 }, frame: 7 };
const hello = { run: 5, link: 6, wish: Wish.QUORATE, name: 'web-1', place, resumes: false };

describe('the link of a satellite: keys and greeting', () => {
  it('comes to the published values', () => {
    expect(begin(masterKey(cipher, new Uint8Array(256).fill(0x41)))).to.equal('4571fd03359ffdcf');
    expect(begin(key)).to.equal('93ad53b0eeb6cc59');
    const parent = cipher.keyPair(new Uint8Array(32).fill(2));
    const shared = cipher.agree(own.secret, parent.publicKey)!;
    const welcome = welcomeKey(cipher, key, { satellite: own.publicKey, parent: parent.publicKey, shared });
    expect([own.publicKey, parent.publicKey, helloKey(cipher, key, own.publicKey), welcome].map(begin)).to.deep.equal([
      'a4e09292b651c278',
      'ce8d3ad1ccb633ec',
      '68efbc41d7c2adea',
      '148b08c47e0d8d11',
    ]);
    expect(begin(frameKey(cipher, welcome, 'up'))).to.equal('a1f13a8e5f851e73');
    expect(begin(frameKey(cipher, welcome, 'down'))).to.equal('6a3eda98bcc471f8');
  });

  it('gives both sides the same keys, in whatever pieces the bytes come', () => {
    const greeting = encryptHello(cipher, key, own, 1001, hello);
    const queue = new ByteQueue();
    let encrypted: EncryptedHello | string | undefined;
    for (const byte of greeting) {
      expect(encrypted).to.equal(undefined);
      queue.push(Uint8Array.of(byte));
      encrypted = takeHello(queue);
    }
    expect(decryptHello(cipher, key, encrypted as EncryptedHello)).to.deep.equal(hello);
    const parents = [{ nodeId: 2, satellites: 9, address: '10.0.0.2:5420' }];
    const answer = { answer: Answer.FRESH, parent: 1, parents };
    const { bytes, keys } = encryptWelcome(cipher, key, encrypted as EncryptedHello, answer)!;
    const taken = takeWelcome(cipher, key, own, queueOf(bytes.subarray(0, 40), bytes.subarray(40)));
    expect(taken).to.deep.equal({ welcome: answer, keys });
  });

  it('proves nothing to who has the key of another satellite', () => {
    const other = satelliteKey(cipher, masterKey(cipher, new Uint8Array(256).fill(0x41)), 1002);
    const encrypted = takeHello(queueOf(encryptHello(cipher, other, own, 1001, hello))) as EncryptedHello;
    expect(decryptHello(cipher, key, encrypted)).to.equal(undefined);
    const good = takeHello(queueOf(encryptHello(cipher, key, own, 1001, hello))) as EncryptedHello;
    const { bytes } = encryptWelcome(cipher, other, good, { answer: Answer.FRESH, parent: 1, parents: [] })!;
    expect(takeWelcome(cipher, key, own, queueOf(bytes))).to.equal('forged');
  });

  it('takes no greeting of which a bit has changed', async () => {
    const greeting = encryptHello(cipher, key, own, 1001, hello);
    await fc.assert(
      fc.property(fc.nat(greeting.length - 1), fc.integer({ min: 1, max: 255 }), (at, mask) => {
        const changed = Uint8Array.from(greeting);
        changed[at]! ^= mask;
        const encrypted = takeHello(queueOf(changed));
        // A length that is too large is waited for; the time of a greeting is over soon.
        if (typeof encrypted !== 'object') return;
        expect(decryptHello(cipher, key, encrypted)).to.equal(undefined);
      }),
    );
  });
});

describe('the link of a satellite: frames', () => {
  const frames = (isFeed = false): Uint8Array[] => {
    const encryptor = new FrameEncryptor(cipher, key, isFeed);
    return ['one', 'two', 'three'].map((text) => encryptor.encrypt(Buffer.from(text)));
  };
  const textOf = (reader: FrameReader): string | undefined => {
    const frame = reader.next();
    if (frame === undefined || typeof frame === 'string') return frame;
    return Buffer.from(frame.subarray(0, frame.length)).toString();
  };

  it('come in order, and none is left out, repeated or changed', () => {
    const [one, two, three] = frames() as [Uint8Array, Uint8Array, Uint8Array];
    const whole = new FrameReader(cipher, queueOf(one, two, three), key);
    expect([textOf(whole), textOf(whole), textOf(whole), textOf(whole)]).to.deep.equal([
      'one',
      'two',
      'three',
      undefined,
    ]);
    for (const wrong of [[two], [one, one], [one, three]]) {
      const reader = new FrameReader(cipher, queueOf(...wrong), key);
      expect(wrong.map(() => textOf(reader)).at(-1)).to.contain('failed authentication');
    }
  });

  it('of a feed are read from the number on that the reader was told', () => {
    const [, two, three] = frames(true) as [Uint8Array, Uint8Array, Uint8Array];
    const reader = new FrameReader(cipher, queueOf(two, three), cipher.random(32));
    expect(textOf(reader)).to.contain('before the feed key');
    reader.follow(key, 1);
    expect([textOf(reader), textOf(reader)]).to.deep.equal(['two', 'three']);
  });

  it('of a batch cannot be left out between those of the link', () => {
    const [before, , behind] = frames() as [Uint8Array, Uint8Array, Uint8Array];
    const feed = new FrameEncryptor(cipher, cipher.random(32), true);
    const batch = feed.encrypt(Buffer.from('batch'), true);
    const textsOf = (...sent: Uint8Array[]): (string | undefined)[] => {
      const reader = new FrameReader(cipher, queueOf(...sent), key);
      reader.follow(feed.key, 0);
      return sent.map(() => textOf(reader));
    };
    expect(textsOf(before, batch, behind)).to.deep.equal(['one', 'batch', 'three']);
    expect(textsOf(before, behind).at(-1)).to.contain('failed authentication');
  });

  it('have a most length, which is known from their first four bytes', () => {
    const reader = new FrameReader(cipher, queueOf(Uint8Array.of(0, 0, 1, 0)), key, 65_535);
    expect(textOf(reader)).to.equal('a frame has the invalid length 65536');
  });
});
