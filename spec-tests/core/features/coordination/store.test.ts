import { deepStrictEqual } from 'node:assert';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { Job } from '../../../../core/features/coordination/defined/jobs.proto.js';
import { KeyCopy, appendPages, withPages } from '../../../../core/features/coordination/defined/key-copy.js';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { Write } from '../../../../core/features/coordination/protocol/defined.proto.js';
import { BaseLayer, Layer } from '../../../../core/features/coordination/store/layer.js';
import { PagedTable } from '../../../../core/features/coordination/store/table.js';

const PAGE_BYTES = 200;
/** UTF-8 has the last two in the other order. */
const text = (minLength: number) =>
  fc.string({ unit: fc.constantFrom('a', 'b', 'long'.repeat(20), 'é', '😀', '\uffff'), minLength, maxLength: 3 });
const entries = fc.array(
  fc
    .tuple(text(1), fc.constantFrom(0, 0, 0, 1, 1, 2, 30, 128, 300, 17_000), fc.nat(255), fc.constantFrom('', '', 'sé'))
    .map(
      ([key, length, byte, session]) =>
        new Entry(key, new Uint8Array(length).fill(byte), (byte % 2) * 2 ** 40, session),
    ),
  { maxLength: 150, size: 'max' },
);

function write(table: PagedTable, writes: Entry[]): PagedTable {
  for (const entry of writes) {
    if (entry.length > 0) table.put(entry);
    else table.delete(entry.key);
  }
  return table;
}

function modelOf(...writes: Entry[][]): Entry[] {
  const last = new Map(writes.flat().map((entry) => [entry.key, entry]));
  return [...last.values()].filter(({ length }) => length > 0).sort((a, b) => (a.key < b.key ? -1 : 1));
}

function expectTable(table: PagedTable, model: Entry[], prefix: string): void {
  const keys = model.map(({ key }) => key);
  deepStrictEqual([table.size, [...table.values()], keys.map((key) => table.get(key))], [model.length, model, model]);
  expect([...table.keysFrom(prefix)]).to.deep.equal(keys.filter((key) => key >= prefix));
  expect(table.count(prefix)).to.equal(keys.filter((key) => key.startsWith(prefix)).length);
}

describe('the store of keys', () => {
  it("keeps a table, its clone, its snapshot and a thread's copy apart", async () => {
    const property = fc.property(entries, entries, entries, text(0), (first, second, third, prefix) => {
      const table = write(new PagedTable(PAGE_BYTES), first);
      const [clone, snapshot, copy] = [table.clone(), table.snapshot(), new KeyCopy(table)];
      write(table, second);
      const received = new PagedTable(PAGE_BYTES);
      while (!copy.isComplete) appendPages(received, Job.view(withPages(new Uint8Array(0), copy.take())).pages!);
      for (const other of [clone, received]) expectTable(write(other, third), modelOf(first, third), prefix);
      const records = Array.from(snapshot, (page) => page.writes(7)).flat();
      const expected = modelOf(first).flatMap((entry) => [Uint8Array.of(7), Write.encode(entry)]);
      deepStrictEqual(Buffer.concat(records), Buffer.concat(expected));
      expectTable(write(table, third), modelOf(first, second, third), prefix);
    });
    await fc.assert(property, { numRuns: 50 });
  });

  it('replaces a value of the same length, but not in a clone', () => {
    const entryOf = (key: string, byte: number, revision: number) =>
      new Entry(key, Uint8Array.of(byte, byte), revision);
    const first = [entryOf('a', 1, 1), entryOf('b', 1, 0), entryOf('c', 1, 0)];
    const second = [entryOf('a', 2, 2), entryOf('a', 3, 2 ** 53 - 1), entryOf('b', 2, 0), entryOf('c', 2, 2 ** 31)];
    const table = write(new PagedTable(), first);
    const clone = table.clone();
    for (const entry of second) deepStrictEqual(write(table, [entry]).get(entry.key), entry);
    expectTable(table, modelOf(second), '');
    expectTable(clone, first, '');
  });

  it('counts the keys of several layers, also between writes', async () => {
    const property = fc.property(entries, entries, entries, text(0), (first, second, third, prefix) => {
      let layer: Layer = new BaseLayer();
      for (const writes of [first, second, third]) {
        writes.forEach((entry, at) => {
          if (at === 40) layer.count(prefix);
          layer.put(entry);
        });
        layer = new Layer(layer, writes === second ? new PagedTable(PAGE_BYTES) : undefined);
      }
      const model = modelOf(first, second, third);
      expect([layer.size, layer.count(prefix)]).to.deep.equal([
        model.length,
        model.filter(({ key }) => key.startsWith(prefix)).length,
      ]);
    });
    await fc.assert(property, { numRuns: 30 });
  });

  for (const length of [100, 2600, 9000, 40_000]) {
    it(`loads sorted values of ${length} bytes with at most two allocations for each page, and little spare room`, () => {
      const table = new PagedTable();
      const buffers = new Set<ArrayBufferLike>();
      for (let at = 1000; at < 1600; at++) {
        table.put(Entry.view(`k${at}`, new Uint8Array(length), at));
        // The first page grows in steps, so that a small table stays small.
        for (const page of [...table.snapshot()].slice(1)) buffers.add(page.contents.buffer);
      }
      const pages = [...table.snapshot()];
      expect(buffers.size).to.be.within(1, 2 * pages.length);
      for (const { contents } of pages.slice(0, -1))
        expect(contents.buffer.byteLength - contents.length).to.be.at.most(4096);
    });
  }

  it('gives up the pages of deleted keys, and copies none after a snapshot has ended', () => {
    const all = Array.from({ length: 5000 }, (_, at) => new Entry(`k${at}`, new Uint8Array(100), 0));
    const table = write(new PagedTable(), all);
    const pages = [...table.snapshot()];
    expect(pages.length).to.be.within(30, 80);
    expect([...write(table, all).snapshot()]).to.have.ordered.members(pages);
    all.forEach(({ key }, at) => at % 100 > 0 && table.delete(key));
    expect([...table.snapshot()]).to.have.length(1);
  });
});
