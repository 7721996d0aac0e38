import { expect } from 'chai';
import { Random } from '../../../../core/sdk/testing/random.js';
import { DISK_TROUBLES } from '../../../../core/sdk/testing/sim-disk.js';
import { seeds } from '../../../support/effort.js';
import { LogBench, bytesOf, textOf } from './log-bench.js';

const LIMITS = { segmentBytes: 3000, snapshotAfterBytes: 5000, retainedBytes: 1000, backlogBytes: 9000 };

/** What a log stands for: every entry since the beginning, and the metadata. */
interface Version {
  readonly entries: readonly string[];
  readonly metadata: string;
}

const isSame = (a: Version, b: Version): boolean =>
  a.metadata === b.metadata &&
  a.entries.length === b.entries.length &&
  a.entries.every((entry, i) => entry === b.entries[i]);

/** Makes random calls, and knows each version that a crash may leave. */
class Model {
  readonly bench: LogBench;
  private readonly random: Random;
  /** After each call, from the last one that is known to be durable. */
  private versions: Version[] = [{ entries: [], metadata: '' }];
  private calls = 0;
  private committed = 0;

  constructor(seed: number) {
    this.random = new Random(seed, 'calls');
    this.bench = new LogBench(LIMITS, seed);
    this.bench.open();
    // A snapshot without any log counts as damage, so the log gets its first segment.
    this.bench.log.setMetadata(bytesOf(''));
    this.bench.store();
    this.bench.onDurable = () => {
      const durable = this.now.entries.slice(0, this.bench.log.durableIndex);
      const first = this.versions.findIndex(({ entries }) => durable.every((entry, i) => entries[i] === entry));
      this.versions.splice(0, first);
    };
  }

  private get now(): Version {
    return this.versions.at(-1)!;
  }

  step(): void {
    const { random, bench, now } = this;
    const { log } = bench;
    const weights = {
      append: 40,
      commit: 12,
      truncate: 3,
      metadata: 3,
      sync: 4,
      wait: 25,
      trouble: 2,
      errors: 3,
      reset: 0.5,
      crash: 3,
    };
    const text = (): string => `${++this.calls}${random.pick(['x', '\0']).repeat(random.pick([0, 30, 200, 1500]))}`;
    switch (random.weighted(weights)) {
      case 'append':
        this.versions.push({ ...now, entries: [...now.entries, text()] });
        log.append(1, bytesOf(this.now.entries.at(-1)!));
        break;
      case 'commit':
        log.commit((this.committed = random.between(log.committed, log.lastIndex)));
        break;
      case 'truncate':
        log.truncate(random.between(log.committed, log.lastIndex));
        this.versions.push({ ...now, entries: now.entries.slice(0, log.lastIndex) });
        break;
      case 'metadata':
        this.versions.push({ ...now, metadata: text() });
        log.setMetadata(bytesOf(this.now.metadata));
        break;
      case 'sync':
        log.sync(() => this.versions.splice(0, this.versions.indexOf(now)));
        break;
      case 'wait':
        bench.run(random.pick([0, 0.1, 0.3, 0.3, 1, 200, 2500]));
        break;
      case 'trouble':
        bench.disk.trouble = bench.disk.trouble === undefined ? random.pick(DISK_TROUBLES) : undefined;
        break;
      case 'errors':
        bench.disk.volume.errors = random.pick([undefined, { chance: 0.1 }, { chance: 0.3 }]);
        break;
      case 'reset':
        this.versions.push({ ...now, entries: [...now.entries.slice(0, log.committed), text(), text()] });
        log.reset({ epoch: 1, index: (this.committed = this.now.entries.length) });
        break;
      case 'crash':
        return this.restart();
    }
    this.saveIfDue();
  }

  restart(): void {
    const { bench } = this;
    if (bench.disk.trouble === 'hangs') bench.disk.trouble = 'full';
    const opened = bench.open();
    expect(opened.problem).to.equal(undefined);
    const found = { entries: [...bench.loaded, ...bench.entries], metadata: textOf(bench.log.metadata) };
    const place = this.versions.findIndex((version) => isSame(version, found));
    expect(place, 'the log is the result of a prefix of the calls, with all that was durable').to.be.at.least(0);
    expect(bench.log.committed).to.be.within(bench.log.snapshot.index, this.committed);
    this.versions.length = place + 1;
    if (bench.log.health.state === 'ok') this.versions = [found];
  }

  /** With a healthy disk, everything becomes durable and no obsolete file remains. */
  finish(): void {
    const { bench } = this;
    bench.disk.trouble = bench.disk.volume.errors = undefined;
    for (let i = 0; i < 3; i++) {
      this.saveIfDue();
      bench.run(5000);
    }
    bench.wait((done) => bench.log.sync(done));
    expect(bench.log.durableIndex).to.equal(this.now.entries.length);
    const names = [...bench.files.keys()];
    expect(names.filter((name) => name.includes('snapshot')).length, names.join()).to.be.at.most(1);
    expect(names.filter((name) => name.endsWith('.new'))).to.deep.equal([]);
    expect(new Set(names.flatMap((name) => /log-\d+/.exec(name) ?? [])).size, names.join()).to.be.at.most(1);
    this.versions = [this.now];
    this.restart();
  }

  private saveIfDue(): void {
    const { log } = this.bench;
    if (log.wantsSnapshot) log.saveSnapshot(log.committed, this.now.entries.slice(0, log.committed).map(bytesOf));
  }
}

describe('the write-ahead log under random calls, disk faults and crashes', () => {
  const SEEDS = seeds(800);
  it(`keeps what was durable, and never takes a crash for damage (${SEEDS.length} seeds)`, () => {
    for (const seed of SEEDS) {
      try {
        const model = new Model(seed);
        for (let i = 0; i < 300; i++) model.step();
        model.finish();
      } catch (error) {
        (error as Error).message = `seed ${seed}: ${(error as Error).message}`;
        throw error;
      }
    }
  });
});
