import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { HeaderWord, Magic, ringBytes } from '../../../../../core/client/protocol/libqb/layout.js';
import { BAD_CHUNK, RingReader, RingWriter, type RingMemory } from '../../../../../core/client/protocol/libqb/ring.js';
import { RingFiles } from '../../../../../core/client/protocol/libqb/ring-files.js';
import { loadNative } from '../../../../../core/platform/native.js';

/** A ring in plain memory, its semaphore at 0. */
function plainRing(bytes = ringBytes(1048576, 4096)): RingMemory {
  return { header: new ArrayBuffer(8252), data: new ArrayBuffer(bytes) };
}

function post(ring: RingMemory, times = 1): void {
  Atomics.add(new Int32Array(ring.header), HeaderWord.SEMAPHORE, times);
}

describe('libqb ring (captures/shm-rings.txt)', () => {
  it('has 1052672 bytes for the libraries that ask for 1048576, and whole pages where they are longer', () => {
    expect(ringBytes(1048576, 4096)).to.equal(1052672);
    expect(ringBytes(1048576, 65536)).to.equal(1114112);
    expect(ringBytes(12328, 65536)).to.equal(65536);
  });

  it('lays out the two requests of the capture as libqb does: 168 and 50 bytes end at word 0x3b', () => {
    const ring = plainRing();
    const writer = new RingWriter(ring);
    const words = new Int32Array(ring.data);
    expect(writer.write([new Uint8Array(168).fill(7)])).to.equal(true);
    expect([words[0], words[1]]).to.deep.equal([168, Magic.COMPLETE]);
    expect(writer.write([new Uint8Array(40), new TextEncoder().encode('KKKKKKKKKK')])).to.equal(true);
    // The second chunk begins at byte 0xb0, its payload's last ten bytes at 0xe0.
    expect(words[0xb0 / 4]).to.equal(50);
    expect(Buffer.from(ring.data, 0xe0, 10).toString()).to.equal('KKKKKKKKKK');
    expect(new Int32Array(ring.header)[HeaderWord.WRITE]).to.equal(0x3b);
  });

  it('leaves a read ring as the capture shows it: dead magics, lengths 0, both pointers at 0x3b', () => {
    const ring = plainRing();
    const writer = new RingWriter(ring);
    const reader = new RingReader(ring);
    writer.write([new Uint8Array(168)]);
    writer.write([new Uint8Array(50)]);
    post(ring, 2);
    for (const length of [168, 50]) {
      expect(reader.tryWait()).to.equal(true);
      expect(reader.peek(1048576)).to.equal(length);
      reader.reclaim();
    }
    expect(reader.tryWait()).to.equal(false);
    const header = new Int32Array(ring.header);
    expect([header[HeaderWord.WRITE], header[HeaderWord.READ]]).to.deep.equal([0x3b, 0x3b]);
    expect(Buffer.from(ring.data, 0, 8).toString('hex')).to.equal('00000000d0d0d0d0');
    expect(Buffer.from(ring.data, 0xb0, 8).toString('hex')).to.equal('00000000d0d0d0d0');
  });

  it('takes a chunk only with 12 bytes to spare', () => {
    const ring = plainRing(4096);
    const writer = new RingWriter(ring);
    expect(writer.maxBytes).to.equal(4084);
    expect(writer.write([new Uint8Array(4085)])).to.equal(false);
    expect(writer.write([new Uint8Array(4084)])).to.equal(true);
    expect(writer.write([new Uint8Array(0)])).to.equal(false);
  });

  it('says what a peer broke instead of following it', () => {
    const cases: [string, (words: Int32Array) => void][] = [
      ['a chunk half written', (words) => (words[1] = Magic.ALLOCATED)],
      ['a dead chunk', (words) => (words[1] = Magic.DEAD)],
      ['a length beyond the longest message', (words) => (words[0] = 1001)],
      ['a negative length', (words) => (words[0] = -4)],
    ];
    for (const [what, spoil] of cases) {
      const ring = plainRing();
      new RingWriter(ring).write([new Uint8Array(100)]);
      spoil(new Int32Array(ring.data));
      expect(new RingReader(ring).peek(1000), what).to.equal(BAD_CHUNK);
    }
    for (const pointer of [-1, 1024, 0x7fffffff]) {
      const ring = plainRing(4096);
      const writer = new RingWriter(ring);
      new Int32Array(ring.header)[HeaderWord.READ] = pointer;
      expect(writer.write([new Uint8Array(8)])).to.equal(false);
      expect(writer.broken).to.equal(true);
    }
  });

  it('does not follow word_size, the write pointer or its own pointer in shared memory', () => {
    const ring = plainRing();
    const writer = new RingWriter(ring);
    const reader = new RingReader(ring);
    const header = new Int32Array(ring.header);
    writer.write([Uint8Array.of(1, 2, 3)]);
    header[HeaderWord.SIZE] = 3;
    header[HeaderWord.WRITE] = -5;
    writer.write([Uint8Array.of(4, 5)]);
    expect(reader.peek(100)).to.equal(3);
    reader.reclaim();
    header[HeaderWord.READ] = 77;
    expect(reader.peek(100)).to.equal(2);
    expect([...reader.bytes.subarray(reader.offset, reader.offset + 2)]).to.deep.equal([4, 5]);
  });

  it('makes a message longer that nobody reads yet: its entries come in order, whole, and with its own length', async () => {
    const head = new Uint8Array(16);
    const most = 600;
    let joined = 0;
    await fc.assert(
      fc.property(fc.array(fc.nat({ max: 199 }), { maxLength: 80 }), (choices) => {
        const ring = plainRing(4096);
        const writer = new RingWriter(ring);
        const reader = new RingReader(ring);
        /** Fills of the entries of each message, 4 and more bytes each. */
        const unread: { fill: number; length: number }[][] = [];
        let told = 0;
        choices.forEach((choice, number) => {
          const entry = { fill: number & 0xff, length: 4 + choice };
          const parts = [head, new Uint8Array(entry.length).fill(entry.fill)];
          if (choice % 7 === 0) tell();
          else if (told < unread.length && writer.join(parts, most)) {
            unread.at(-1)!.push(entry);
            joined++;
            return;
          }
          while (!writer.write(parts, true)) {
            tell();
            take();
          }
          unread.push([entry]);
        });
        tell();
        while (unread.length > 0) take();
        expect(reader.tryWait()).to.equal(false);

        function tell(): void {
          post(ring, unread.length - told);
          told = unread.length;
        }

        function take(): void {
          const entries = unread.shift()!;
          told--;
          expect(reader.tryWait()).to.equal(true);
          const length = reader.peek(most);
          expect(length).to.be.within(1, most);
          if (entries.length > 1) expect(reader.data.getInt32(reader.offset + 8, true)).to.equal(length);
          let at = 16;
          for (const { fill, length: size } of entries) {
            at = Math.ceil(at / 8) * 8;
            const bytes = reader.bytes.subarray(reader.offset + at, reader.offset + at + size);
            expect(bytes.length === size && bytes.every((byte) => byte === fill)).to.equal(true);
            at += size;
          }
          expect(at).to.equal(length);
          reader.reclaim();
        }
      }),
    );
    expect(joined).to.be.greaterThan(0);
  });

  it('joins nothing to a message with another head, or that takes no others, or beyond the most', () => {
    const writer = new RingWriter(plainRing());
    const [head, other, entry] = [new Uint8Array(16), new Uint8Array(16), new Uint8Array(40)];
    expect(writer.join([head, entry], 1000)).to.equal(false);
    writer.write([head, entry], true);
    expect(writer.join([other, entry], 1000)).to.equal(false);
    expect(writer.join([head, entry], 95)).to.equal(false);
    expect(writer.join([head, entry], 96)).to.equal(true);
    writer.write([head, entry]);
    expect(writer.join([head, entry], 1000)).to.equal(false);
  });

  describe('in shared memory', () => {
    let directory: string;
    beforeEach(() => (directory = mkdtempSync('/dev/shm/chorale-test-')));
    afterEach(() => rmSync(directory, { recursive: true, force: true }));

    const native = loadNative();
    const newRing = (maxMessage: number, forClientsMessages = true): RingFiles =>
      RingFiles.create(native, join(directory, 'r'), {
        maxMessage,
        uid: process.getuid!(),
        gid: process.getgid!(),
        forClientsMessages,
      });

    it('gives a ring that the server writes memory as it is needed, and writes none that has none', () => {
      const files = newRing(1048576, false);
      const kilobytes = (): number => statSync(join(directory, 'r-data')).blocks / 2;
      const writer = new RingWriter(files);
      expect(kilobytes()).to.equal(64);
      for (let i = 0; i < 60; i++) expect(writer.write([new Uint8Array(1000)])).to.equal(true);
      expect(kilobytes()).to.equal(64);
      expect(writer.write([new Uint8Array(8000)])).to.equal(true);
      expect(kilobytes()).to.equal(128);
      const back = files.back.bind(files);
      files.back = () => files.backed;
      expect(writer.write([new Uint8Array(100_000)])).to.equal(false);
      expect(writer.write([new Uint8Array(8000)])).to.equal(true);
      files.back = back;
      expect(writer.write([new Uint8Array(900_000)])).to.equal(true);
      expect(kilobytes()).to.be.within(900, 1028);
      files.close();
    });

    it('goes on when somebody removes its files, as logind does with those of a user who logs out', () => {
      const server = newRing(1048576, false);
      const client = RingFiles.open(native, join(directory, 'r'), 1048576, false);
      rmSync(directory, { recursive: true });
      const message = new Uint8Array(900_000).fill(7);
      expect(new RingWriter(server).write([message])).to.equal(true);
      expect(Buffer.from(client.data, 8, message.length).equals(message)).to.equal(true);
      client.close();
      server.close();
    });

    it('carries messages of any length over its end, in order and unchanged', async () => {
      const server = newRing(8000);
      const client = RingFiles.open(native, join(directory, 'r'), 8000, true);
      const writer = new RingWriter(server);
      const reader = new RingReader(client);
      expect(new Int32Array(server.header)[HeaderWord.REFERENCES]).to.equal(2);
      try {
        await fc.assert(
          fc.property(fc.array(fc.integer({ min: 0, max: 8000 }), { maxLength: 60 }), (lengths) => {
            let number = 0;
            const waiting: { length: number; fill: number }[] = [];
            for (const length of lengths) {
              const fill = number++ & 0xff;
              while (!writer.write([new Uint8Array(length).fill(fill)])) take(waiting.shift()!);
              server.semaphore.memory.postSemaphore(server.semaphore.offset);
              waiting.push({ length, fill });
            }
            for (const one of waiting) take(one);
            expect(reader.tryWait()).to.equal(false);
          }),
        );
      } finally {
        client.close();
        server.close();
      }

      function take({ length, fill }: { length: number; fill: number }): void {
        expect(reader.tryWait()).to.equal(true);
        expect(reader.peek(8000)).to.equal(length);
        const payload = reader.bytes.subarray(reader.offset, reader.offset + length);
        expect(payload.every((byte) => byte === fill)).to.equal(true);
        reader.reclaim();
      }
    });
  });
});
