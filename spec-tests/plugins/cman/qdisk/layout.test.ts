import { expect } from 'chai';
import * as fc from 'fast-check';
import { minDiskBytes, slotOffset } from '../../../../plugins/cman/qdisk/layout.js';
import { Damage, decodeBlock, encodeBlock } from '../../../../plugins/cman/qdisk/layout-block.js';
import { readLabel, writeLabel } from '../../../../plugins/cman/qdisk/layout-label.js';
import {
  DiskState,
  Message,
  idleBlock,
  readNodeBlock,
  writeNodeBlock,
  type NodeBlock,
} from '../../../../plugins/cman/qdisk/layout-status.js';

const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const hex = (sector: Uint8Array, length: number): string => Buffer.from(sector.subarray(0, length)).toString('hex');

/** Blocks that the original's programs wrote, without what is behind them in their sectors. */
const IDLE = bytes(
  '1ebbde00 5324f037 81d4d56b 50000000 0000000000000000 424a016b00000000' +
    `47bacef8 00000000 000000006b014a42 00000001 ${'00'.repeat(60)}`,
);
/** The same, where its program had other things in memory before. */
const CARELESS = bytes(
  '1ebbde00 c3c30c91 6e44c2e6 50000000 0000000000000000 6de42c6b00000000' +
    '47bacef8 00000000 000000006b2ce46d 00000001 00000000 00 00 0000 0000 0000 00000000 00000000 00000000 00007ffe' +
    'dcc9e202a9550000 c8ac 02e2 000055a9 ac496a7bfe7f0000 5201be23d77f0000',
);
const MASTER = bytes(
  '1ebbde00 e2a4d872 d230a97d 50000000 0000000000000000 8a4f016b00000000' +
    '47bacef8 00000001 000000006b014f8a 00000001 00000000 06 00 0000 0000 0000 00000000 000000b5 00000000 00000000' +
    '564f016b564f016b 0000 0002 00000000 0300000000000000 0300000000000000',
);
const FOLLOWER = bytes(
  '1ebbde00 f4d9bf9a 2d4b263b 50000000 0000000000000000 8a4f016b00000000' +
    '47bacef8 00000002 000000006b014f8a 00000002 00000000 05 00 0000 0000 0000 00000000 0000016b 00000000 00000000' +
    '564f016b564f016b 0002 0002 00000001 0300000000000000 0000000000000000',
);

const both = { time: 0x6b014f8a, incarnation: 0x6b014f566b014f56n, visible: [1, 2], sequence: 2, lastWriteUs: 0 };
const master: NodeBlock = {
  ...both,
  node: 1,
  writer: 1,
  state: DiskState.MASTER,
  message: Message.NONE,
  about: 0,
  quorate: [1, 2],
  averageWriteUs: 0xb5,
};
const follower: NodeBlock = {
  ...both,
  node: 2,
  writer: 2,
  state: DiskState.RUNNING,
  message: Message.ACK,
  about: 1,
  quorate: [],
  averageWriteUs: 0x16b,
};

const nodes = fc.uniqueArray(fc.integer({ min: 1, max: 64 })).map((list) => list.sort((a, b) => a - b));
const anyBlock = fc.record<NodeBlock>({
  node: fc.integer({ min: 1, max: 16 }),
  writer: fc.integer({ min: 1, max: 16 }),
  time: fc.integer({ min: 0, max: 2 ** 40 }),
  state: fc.constantFrom(...Object.values(DiskState)),
  incarnation: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
  message: fc.constantFrom(...Object.values(Message)),
  sequence: fc.integer({ min: 0, max: 0xffff }),
  about: fc.integer({ min: 0, max: 16 }),
  visible: nodes,
  quorate: nodes,
  averageWriteUs: fc.integer({ min: 0, max: 10_000_000 }),
  lastWriteUs: fc.integer({ min: 0, max: 10_000_000 }),
});

describe('qdisk: layout', () => {
  it('reads and writes the bytes of the original', () => {
    for (const [sector, block] of [
      [IDLE, idleBlock(1, 0x6b014a42)],
      [MASTER, master],
      [FOLLOWER, follower],
    ] as const) {
      expect(readNodeBlock(sector, block.node)).to.deep.equal(block);
      expect(hex(writeNodeBlock(block, 512), sector.length)).to.equal(hex(sector, sector.length));
    }
  });

  it('takes nothing from a place where no node has written but that', () => {
    expect(readNodeBlock(CARELESS, 1)).to.deep.equal(idleBlock(1, 0x6b2ce46d));
  });

  it('has every block at a place of 4096 bytes, or of a sector where that is more', () => {
    expect([slotOffset(0, 512), slotOffset(1, 512), slotOffset(16, 4096), slotOffset(2, 8192)]).to.deep.equal([
      0, 4096, 65_536, 16_384,
    ]);
    expect(minDiskBytes(512)).to.equal(73_728);
  });

  it('gives back every block and label that is written', async () => {
    await fc.assert(
      fc.property(anyBlock, fc.constantFrom(512, 4096), (block, sectorBytes) => {
        const sector = writeNodeBlock(block, sectorBytes);
        expect(sector.length).to.equal(sectorBytes);
        expect(readNodeBlock(sector, block.node)).to.deep.equal(block);
      }),
    );
    const label = { label: 'shop', host: 'n1.example', created: 1_800_000_000, sectorBytes: 4096 };
    expect(readLabel(writeLabel(label))).to.deep.equal(label);
  });

  it('takes the incarnation of a machine of the other byte order for what it is: the same each time', () => {
    const swapped = MASTER.slice();
    const at = 32 + 48;
    swapped.set(MASTER.slice(at, at + 8).reverse(), at);
    const sector = encodeBlock(swapped.subarray(32), 512, 1);
    const block = readNodeBlock(sector, 1) as NodeBlock;
    expect(hex(writeNodeBlock(block, 512).subarray(32), 80)).to.equal(hex(swapped.subarray(32), 80));
  });

  it('cuts a host name or label that is too long between two letters, and ends it', () => {
    const long = 'ä'.repeat(80);
    const read = readLabel(writeLabel({ label: long, host: long, created: 1, sectorBytes: 512 }));
    expect(read).to.deep.include({ label: 'ä'.repeat(59), host: 'ä'.repeat(63) });
  });

  it('does not show what is behind the end of a text', () => {
    const sector = writeLabel({ label: 'shop', host: 'n1', created: 1, sectorBytes: 512 });
    const data = (decodeBlock(sector) as Uint8Array).slice();
    data.fill(0x41, 16 + 3, 16 + 128);
    expect(readLabel(encodeBlock(data, 512, 1))).to.deep.include({ host: 'n1', label: 'shop' });
  });

  it('finds every change of a bit that is not behind the data', async () => {
    const sector = writeNodeBlock(master, 512);
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: (32 + 80) * 8 - 1 }), (bit) => {
        const damaged = sector.slice();
        damaged[bit >> 3]! ^= 1 << (bit & 7);
        expect(readNodeBlock(damaged, 1)).to.be.a('string');
      }),
    );
  });

  it('names what is wrong with a sector', () => {
    const sector = writeNodeBlock(master, 512);
    const torn = sector.slice();
    torn.set(writeNodeBlock(follower, 512).subarray(60), 60);
    const header = sector.slice();
    header[25]! ^= 1;
    const text = new TextEncoder().encode('an ext4 file system, for example'.repeat(16));
    const old = (decodeBlock(sector) as Uint8Array).slice();
    new DataView(old.buffer).setUint32(0, 0xf1840dce);
    const cases: readonly (readonly [Uint8Array, Damage])[] = [
      [new Uint8Array(512), Damage.BLANK],
      [text, Damage.FOREIGN],
      [header, Damage.HEADER],
      [torn, Damage.TORN],
      [writeNodeBlock(follower, 512), Damage.MISPLACED],
      [writeLabel({ label: 'shop', host: 'n1', created: 1, sectorBytes: 512 }), Damage.MISPLACED],
      [encodeBlock(old, 512, 1), Damage.OLD],
    ];
    for (const [bad, damage] of cases) expect(readNodeBlock(bad, 1)).to.equal(damage);
    expect(readLabel(sector)).to.equal(Damage.MISPLACED);
    expect(readLabel(new Uint8Array(512))).to.equal(Damage.BLANK);
  });

  it('believes no length that a header claims', () => {
    const sector = encodeBlock(new Uint8Array(480), 512, 1);
    expect(decodeBlock(sector.subarray(0, 500))).to.equal(Damage.HEADER);
  });
});
