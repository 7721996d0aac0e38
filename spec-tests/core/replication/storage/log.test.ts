import { expect } from 'chai';
import { BLOCK_BYTES } from '../../../../core/replication/storage/blocks.js';
import { LogBench, bytesOf, textOf } from './log-bench.js';

const SMALL = { segmentBytes: 1000, snapshotAfterBytes: 2000, retainedBytes: 300, backlogBytes: 5000 };
const texts = (count: number, length = 100): string[] =>
  Array.from({ length: count }, (_, i) => `${i}`.padEnd(length, '.'));

function opened(limits = {}): LogBench {
  const bench = new LogBench(limits);
  expect(bench.open()).to.deep.equal({ state: 'empty' });
  return bench;
}

function save(bench: LogBench, records: string[]): string | undefined {
  return bench.wait<string | undefined>((done) =>
    bench.log.saveSnapshot(bench.log.committed, records.map(bytesOf), done),
  );
}

/** A snapshot of 5 entries, and 20 more in several segments. */
function filled(): LogBench {
  const bench = opened(SMALL);
  bench.store(...texts(5));
  save(bench, texts(5));
  for (const text of texts(20)) bench.store(text);
  bench.crash(true);
  return bench;
}

describe('the write-ahead log', () => {
  it('creates no file before its first write', () => {
    const bench = opened();
    bench.store();
    bench.run(5000);
    expect(bench.files.size).to.equal(0);
  });

  it('postpones the reading of a large segment on request, for at most ten pauses', () => {
    const bench = opened();
    const secondsToOpen = (busyMs: number): number => {
      const began = bench.scheduler.now;
      bench.pauseMs = () => (bench.scheduler.now < began + busyMs ? 1000 : 0);
      expect(bench.open()).to.deep.equal({ state: 'intact' });
      return Math.floor((bench.scheduler.now - began) / 1000);
    };
    bench.store(...texts(10));
    expect(secondsToOpen(Infinity), 'a small log').to.equal(0);
    bench.store(...texts(30, 100_000));
    expect([0, 2500, Infinity].map(secondsToOpen)).to.deep.equal([0, 3, 10]);
    expect(bench.log.lastIndex).to.equal(40);
  });

  it('keeps entries, their epochs, the metadata and the commit index through a power loss', () => {
    const bench = opened();
    bench.log.append(1, bytesOf('-a-'), 1, 1);
    bench.log.append(1, bytesOf('dropped'));
    bench.log.truncate(1);
    bench.log.append(2 ** 40, bytesOf(''));
    bench.log.setMetadata(bytesOf('promise'));
    bench.store();
    bench.log.commit(1);
    bench.run(200);
    expect(bench.open(true)).to.deep.equal({ state: 'intact' });
    const { last, metadata, committed, durableIndex } = bench.log;
    expect(bench.entries).to.deep.equal(['a', '']);
    expect([last, textOf(metadata), committed, durableIndex]).to.deep.equal([
      { epoch: 2 ** 40, index: 2 },
      'promise',
      1,
      2,
    ]);
    expect(() => bench.log.truncate(0)).to.throw('Invariant violated: a committed entry is never truncated (0, 1)');
  });

  it('writes the entries of a turn at once, and those that arrive during a write with the next', () => {
    const bench = opened();
    bench.store('first', 'second');
    const before = bench.writes;
    const durable: number[] = [];
    bench.onDurable = () => void durable.push(bench.log.durableIndex);
    for (let turn = 0; turn < 5; turn++) {
      for (const text of texts(10)) bench.log.append(1, bytesOf(text));
      bench.run(0.01);
    }
    bench.run(10);
    expect([bench.writes - before, durable]).to.deep.equal([2, [12, 52]]);
  });

  it('does not report an entry as durable because of the write of the entry that it replaced', () => {
    const bench = opened();
    bench.store('a');
    const before = bench.writes;
    bench.log.append(1, bytesOf('old'));
    expect(bench.writes).to.equal(before + 1);
    bench.log.truncate(1);
    bench.log.append(2, bytesOf('new'));
    bench.wait((done) => (bench.onDurable = done));
    bench.open(true);
    expect(bench.entries).to.deep.equal(['a', 'new']);
  });

  it('removes old segments after a snapshot, and keeps some entries for members that are behind', () => {
    const bench = opened(SMALL);
    for (const text of texts(40)) bench.store(text);
    expect([bench.log.wantsSnapshot, bench.files.size > 5]).to.deep.equal([true, true]);
    save(bench, ['state']);
    bench.store('after');
    bench.run(10);
    expect([bench.log.wantsSnapshot, bench.log.base.index, bench.files.size]).to.deep.equal([false, 38, 2]);
    bench.open(true);
    expect([bench.loaded, bench.entries]).to.deep.equal([['state'], ['after']]);
  });

  it('takes one block of a snapshot in a turn, reads it back, and removes it when a newer one replaces it', () => {
    const bench = opened();
    bench.store('a');
    let taken = 0;
    function* records(): Generator<Uint8Array> {
      while (taken < 5) yield new Uint8Array(BLOCK_BYTES / 2).fill(++taken);
    }
    bench.wait<unknown>((done) => {
      bench.log.saveSnapshot(1, records(), done);
      expect([taken, bench.log.saving]).to.deep.equal([1, true]);
    });
    bench.open(true);
    expect(bench.loaded.map((record) => record.charCodeAt(9))).to.deep.equal([1, 2, 3, 4, 5]);
    save(bench, []);
    bench.run(10);
    expect([...bench.files.keys()].filter((name) => name.includes('snapshot'))).to.have.length(1);
  });

  it('reports a full disk once, bounds its memory, and catches up with a snapshot', () => {
    const bench = opened(SMALL);
    const { log } = bench;
    bench.store('a');
    bench.disk.trouble = 'full';
    for (const text of texts(500)) {
      log.commit(log.append(1, bytesOf(text)));
      bench.run(20);
    }
    expect([log.health.state, log.durableIndex]).to.deep.equal(['failing', 1]);
    expect(log.sizes.entries).to.be.at.most(2 * SMALL.backlogBytes);
    expect(save(bench, ['state'])).to.include('ENOSPC');
    bench.disk.trouble = undefined;
    bench.run(2000);
    expect(log.wantsSnapshot).to.equal(true);
    expect(save(bench, ['state'])).to.equal(undefined);
    expect([log.health.state, log.durableIndex]).to.deep.equal(['ok', 501]);
    expect(bench.lines).to.have.length(2);
    expect(bench.lines[0]).to.match(/^warning .* is failing: ENOSPC/);
  });

  it('writes everything again if its files are deleted', () => {
    const bench = opened();
    bench.store('a');
    bench.disk.clear();
    bench.log.append(1, bytesOf('b'));
    bench.run(10);
    expect([bench.log.health.state, bench.log.durableIndex, bench.log.wantsSnapshot]).to.deep.equal([
      'failing',
      1,
      true,
    ]);
    save(bench, ['a']);
    expect(bench.log.health.state).to.equal('ok');
    expect([bench.open(true).state, bench.loaded, bench.entries]).to.deep.equal(['intact', ['a'], ['b']]);
  });

  it('reports a disk that hangs after a second, and its recovery', () => {
    const bench = opened();
    bench.disk.trouble = 'hangs';
    bench.log.append(1, bytesOf('a'));
    bench.run(990);
    expect(bench.log.health.state).to.equal('ok');
    bench.run(20);
    expect(bench.log.health.state).to.equal('slow');
    bench.disk.trouble = undefined;
    bench.run(10);
    expect([bench.log.health.state, bench.log.durableIndex]).to.deep.equal(['ok', 1]);
  });

  for (const op of ['list', 'read'] as const) {
    it(`waits at a start while it cannot ${op} its files, and changes none of them`, () => {
      const bench = filled();
      const before = structuredClone(bench.files);
      bench.disk.volume.errors = { chance: 1, ops: [op], at: 'open' };
      expect(() => bench.open()).to.throw('the callback was not called');
      expect([bench.log.health.state, bench.files]).to.deep.equal(['failing', before]);
      expect(bench.lines.join()).to.include('EACCES');
      bench.disk.volume.errors = undefined;
      bench.run(1000);
      expect([bench.log.health.state, bench.loaded, bench.entries]).to.deep.equal(['ok', texts(5), texts(20)]);
    });
  }

  it('takes a sector that stays unreadable for damage', () => {
    const bench = filled();
    bench.disk.volume.errors = { chance: 1, ops: ['read'], at: 'sync' };
    expect(bench.open().state).to.equal('damaged');
  });

  it('stores a block that a failed write has left only in the page cache', () => {
    const bench = opened();
    bench.store('a');
    bench.disk.volume.errors = { chance: 1, at: 'sync' };
    bench.log.append(1, bytesOf('b'.repeat(2000)));
    bench.run(10);
    bench.disk.volume.errors = undefined;
    bench.open(false);
    bench.store('c');
    expect([bench.open(true).state, bench.entries]).to.deep.equal(['intact', ['a', 'b'.repeat(2000), 'c']]);
  });

  it('finds the latest files where an earlier release began its numbering again', () => {
    const [old, latest] = [opened(), opened()];
    old.log.setMetadata(Uint8Array.of(1));
    old.store('a');
    old.log.repair();
    save(old, ['a']);
    latest.log.setMetadata(Uint8Array.of(2));
    latest.store('a', 'b');
    const names = [...latest.files.keys()];
    old.run(10);
    for (const file of old.files) latest.disk.volume.put(...file);
    latest.rankOf = (metadata) => metadata[0]!;
    expect([latest.open().state, latest.entries]).to.deep.equal(['intact', ['a', 'b']]);
    expect([...latest.files.keys()]).to.deep.equal(names);
  });

  describe('after damage', () => {
    it('notices a flipped bit anywhere in what it needs, also in its last block', () => {
      const bench = filled();
      const original = [...bench.files].map(([path, bytes]) => [path, bytes.slice()] as const);
      let damaged = 0;
      for (const [path, bytes] of original) {
        for (let at = 0; at < bytes.findLastIndex((byte) => byte !== 0); at += 13) {
          for (const file of original) bench.disk.volume.put(...file);
          bench.files.get(path)![at]! ^= 1 << (at % 8);
          const { state, problem } = bench.open();
          if (state === 'damaged') damaged++;
          if (state === 'damaged') expect(problem).to.include(path.slice('test/'.length));
          else expect([bench.loaded, bench.entries], `${path} at ${at}`).to.deep.equal([texts(5), texts(20)]);
        }
      }
      expect(damaged).to.be.above(300);
    });

    it('notices each missing file, and each file but the last that is cut off', () => {
      const paths = [...filled().files.keys()];
      expect(paths.length).to.be.above(4);
      for (const path of paths) {
        for (const length of path === paths.at(-1) ? [undefined, 0] : [undefined, 0, 256]) {
          const bench = filled();
          bench.disk.volume.put(path, length === undefined ? undefined : bench.files.get(path)!.slice(0, length));
          expect(bench.open().state, `${path}, ${length}`).to.equal('damaged');
        }
      }
    });

    it('notices a lost sector in the last entries once the log has been idle', () => {
      const bench = opened();
      bench.log.append(1, bytesOf('x'.repeat(2000)));
      bench.store();
      bench.log.commit(1);
      bench.run(200);
      [...bench.files.values()][0]!.fill(0, 512, 1024);
      expect(bench.open().state).to.equal('damaged');
    });

    it('does not take the zeros of an entry for a torn write', () => {
      const bench = opened();
      bench.store(`${'\0'.repeat(2000)}x`);
      [...bench.files.values()][0]![200]! ^= 1;
      expect(bench.open().state).to.equal('damaged');
    });

    it('has the readable entries, and leaves the files alone until it is repaired', () => {
      const bench = filled();
      bench.files.get([...bench.files.keys()].at(-2)!)![500]! ^= 1;
      const before = structuredClone(bench.files);
      bench.open();
      const readable = bench.entries;
      expect(readable).to.deep.equal(texts(readable.length)).and.to.have.length.within(5, 19);
      bench.log.setMetadata(bytesOf('lost'));
      bench.run(5000);
      expect([bench.files, bench.log.wantsSnapshot]).to.deep.equal([before, false]);
      bench.log.repair();
      save(bench, ['state']);
      bench.run(10);
      expect([bench.open(true).state, bench.files.size, textOf(bench.log.metadata)]).to.deep.equal([
        'intact',
        2,
        'lost',
      ]);
      expect(bench.log.lastIndex).to.equal(5 + readable.length);
    });
  });
});
