import { expect } from 'chai';
import type { DiskRequest } from '../../../../core/base/service-disk.js';
import { BLOCK_BYTES } from '../../../../core/replication/storage/blocks.js';
import { staggeredLimits, DEFAULT_LOG_LIMITS } from '../../../../core/replication/storage/durable-log.js';
import { blocksBeside } from '../../../../core/replication/storage/snapshot-file.js';
import { LogBench, bytesOf } from './log-bench.js';

const ENTRY_BYTES = 700_000;
const textAt = (index: number): string => `${index}`.padEnd(ENTRY_BYTES, String.fromCharCode(97 + (index % 26)));
const isIntact = (bench: LogBench): boolean =>
  bench.entries.every((text, at) => text === textAt(bench.log.snapshot.index + 1 + at));

function append(bench: LogBench, count: number): void {
  for (let left = count; left > 0; left--)
    bench.log.commit(bench.log.append(1, bytesOf(textAt(bench.log.lastIndex + 1))));
}

function opened(): LogBench {
  const bench = new LogBench({ retainedBytes: 0 });
  bench.open();
  return bench;
}

describe('a log with long entries', function () {
  this.timeout(20_000);

  it('reuses the memory of compacted entries, and changes none that it has handed out', () => {
    const bench = opened();
    const written = new Set<ArrayBufferLike>();
    bench.intercept = (request, submit) => {
      if (request.op === 'write')
        for (const { buffer, length } of request.parts) if (length > ENTRY_BYTES) written.add(buffer);
      submit();
    };
    const kept: Uint8Array[] = [];
    for (let round = 0; round < 5; round++) {
      append(bench, 15);
      kept.push(bench.log.entry(bench.log.lastIndex - 7));
      bench.wait((done) => bench.log.saveSnapshot(bench.log.lastIndex - 2, [bytesOf('state')], () => done()));
      expect(isIntact(bench)).to.equal(true);
    }
    // A slab that the log has taken back is detached.
    const attached = [...written].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(attached).to.be.below(30 * ENTRY_BYTES);
    expect(kept.every((bytes, round) => Buffer.from(bytes).toString() === textAt(15 * round + 8))).to.equal(true);
    expect([bench.open(true).state, bench.entries.length, isIntact(bench)]).to.deep.equal(['intact', 2, true]);
  });

  it('keeps the memory of compacted entries that a slow disk has yet to write', () => {
    const bench = opened();
    append(bench, 10);
    bench.store();
    const held: (() => void)[] = [];
    bench.intercept = (request: DiskRequest, submit: () => void) =>
      request.op === 'write' && request.name.startsWith('log-') ? void held.push(submit) : submit();
    append(bench, 20);
    bench.log.saveSnapshot(bench.log.lastIndex, [bytesOf('state')]);
    bench.run(100);
    expect([bench.log.base.index, bench.log.durableIndex]).to.deep.equal([30, 10]);
    append(bench, 20);
    bench.intercept = (_request, submit) => submit();
    for (const submit of held) submit();
    bench.store();
    expect([bench.open(true).state, bench.entries.length, isIntact(bench)]).to.deep.equal(['intact', 20, true]);
  });

  /** The size of the entries at which a snapshot is due after one of `snapshotKib`, in KiB. */
  function dueAfter(snapshotKib: number, entryKib: number, capacityKib?: number): number {
    const bench = new LogBench({ snapshotAfterBytes: 256 * 1024 });
    bench.open();
    if (capacityKib !== undefined) bench.log.space.capacity = 1024 * capacityKib;
    bench.store('first');
    bench.wait((done) => bench.log.saveSnapshot(1, [new Uint8Array(1024 * snapshotKib)], () => done()));
    const entry = new Uint8Array(1024 * entryKib);
    while (!bench.log.wantsSnapshot) bench.log.commit(bench.log.append(1, entry));
    return entryKib * (bench.log.lastIndex - 1);
  }

  it('waits for twice a small snapshot, unless its entries are short or its space is unknown or scarce', () => {
    const ample = 1_000_000;
    expect(dueAfter(400, 8, ample)).to.be.closeTo(800, 16);
    expect(dueAfter(1000, 8, ample)).to.be.closeTo(1024, 16);
    expect(dueAfter(3000, 8, ample)).to.be.closeTo(1500, 16);
    for (const due of [dueAfter(400, 1, ample), dueAfter(400, 8)]) expect(due).to.be.closeTo(256, 16);
    expect(dueAfter(400, 8, 4000)).to.be.at.most(400);
  });

  it('writes short blocks of a snapshot while it is in use, but faster than it grows', () => {
    let appended = 0;
    const next = blocksBeside(() => appended);
    const after = (bytes: number): number => ((appended += bytes), next());
    expect([100, 20_000, 200_000, 5_000_000].map(after)).to.deep.equal([131_072, 131_072, 400_000, BLOCK_BYTES]);
    expect([after(1), after(0) < 200_000]).to.deep.equal([131_072, true]);
    expect(Array.from({ length: 10 }, () => after(0)).at(-1)).to.equal(BLOCK_BYTES);
  });

  it('begins its segments and snapshots at other sizes than its neighbours, within the limits', () => {
    for (const limit of ['segmentBytes', 'snapshotAfterBytes'] as const) {
      const sizes = [1, 2, 3, 4, 5, 6, 7].map((node) => staggeredLimits(node)[limit]!);
      expect(new Set(sizes).size).to.equal(7);
      for (const size of sizes) expect(size / DEFAULT_LOG_LIMITS[limit]).to.be.within(0.75, 1);
    }
  });
});
