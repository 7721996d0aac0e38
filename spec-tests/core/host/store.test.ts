import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Logger } from '../../../core/base/logger.js';
import { FlightData } from '../../../core/daemon/monitoring/overview/flight-data.js';
import { FileDisk } from '../../../core/platform/file-disk.js';
import { WriteBehindStore } from '../../../core/host/write-behind-store.js';
import { SimDisk } from '../../../core/sdk/testing/sim-disk.js';
import { FakeClock } from '../../support/fake-clock.js';
import { execFileSync } from '../../support/commands.js';

const BYTES = Uint8Array.of(9, 0, 0, 0, 0, 0, 0, 0);

describe('file disk', () => {
  let directory: string;
  let disk: FileDisk;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-disk-'));
    disk = new FileDisk(directory);
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const write = (key: string, bytes: Uint8Array): Promise<void> =>
    new Promise((resolve, reject) => disk.write(key, bytes, (error) => (error ? reject(error) : resolve())));

  it('keeps bytes in a file of their name, for its owner only', async () => {
    expect(disk.read('ringid_1')).to.equal(undefined);
    await write('ringid_1', BYTES);
    expect([...readFileSync(join(directory, 'ringid_1'))]).to.deep.equal([...BYTES]);
    expect([...disk.read('ringid_1')!]).to.deep.equal([...BYTES]);
    expect(statSync(join(directory, 'ringid_1')).mode & 0o777).to.equal(0o600);
    expect(readdirSync(directory)).to.deep.equal(['ringid_1']);
  });

  it('writes as many bytes over the old ones, and puts a new file in the place of another length', async () => {
    const inode = (): number => statSync(join(directory, 'ringid_1')).ino;
    await write('ringid_1', BYTES);
    const first = inode();
    await write(
      'ringid_1',
      BYTES.map((byte) => byte + 1),
    );
    expect(inode()).to.equal(first);
    expect(disk.read('ringid_1')![0]).to.equal(10);
    await write('ringid_1', new Uint8Array(9));
    expect(inode()).not.to.equal(first);
    expect(disk.read('ringid_1')).to.have.length(9);
    await write('long', new Uint8Array(5000).fill(1));
    const long = statSync(join(directory, 'long')).ino;
    await write('long', new Uint8Array(5000).fill(2));
    expect(statSync(join(directory, 'long')).ino).not.to.equal(long);
  });

  it('lets nodes that share the directory replace one file at the same time', async () => {
    const disks = [1, 2, 3].map((nodeId) => new FileDisk(directory, { nodeId }));
    const contents = disks.map((_, at) => Buffer.alloc(5000 + at, at));
    for (let round = 0; round < 10; round++) {
      const errors = await Promise.all(
        disks.map((one, at) => new Promise((done) => one.write('rgmanager.flags', contents[at]!, done))),
      );
      expect(errors.filter(Boolean)).to.deep.equal([]);
      expect(contents).to.deep.include(disk.read('rgmanager.flags'));
    }
    expect(readdirSync(directory)).to.deep.equal(['rgmanager.flags']);
  });

  it('lets such nodes write their data for corosync-blackbox at the same time', async () => {
    const warnings: string[] = [];
    const log = { log: (_severity, text) => void warnings.push(text) } as Logger;
    const writers = [1, 2, 3].map((nodeId) => new FlightData(directory, nodeId, () => [], log));
    await Promise.all(writers.map((writer) => writer.keep()));
    expect(warnings).to.deep.equal([]);
    expect(readdirSync(directory)).to.deep.equal(['fdata']);
  });

  it('writes the data for corosync-blackbox through no link', async () => {
    writeFileSync(join(directory, 'other'), 'kept');
    symlinkSync('other', join(directory, 'fdata.1.new'));
    await new FlightData(directory, 1, () => [], {} as Logger).keep();
    expect(readFileSync(join(directory, 'other'), 'utf8')).to.equal('kept');
    expect(readdirSync(directory)).to.have.members(['fdata', 'other']);
  });

  it('logs an error while it encodes the data for corosync-blackbox, and writes the next time', async () => {
    const warnings: string[] = [];
    const log = { log: (_severity, text) => void warnings.push(text) } as Logger;
    const lines = (): [] => {
      if (warnings.length === 0) throw new RangeError('no memory');
      return [];
    };
    const writer = new FlightData(directory, 1, lines, log);
    await writer.keep();
    expect(warnings.join()).to.contain('no memory');
    await writer.keep();
    expect(readdirSync(directory)).to.deep.equal(['fdata']);
  });

  it('waits for no pipe, and puts a file in its place', async () => {
    execFileSync('mkfifo', [join(directory, 'ringid_1')]);
    expect(() => disk.read('ringid_1')).to.throw(/not a regular file/);
    await write('ringid_1', BYTES);
    expect([...disk.read('ringid_1')!]).to.deep.equal([...BYTES]);
  });

  it('says what is wrong with a directory that is gone, and goes on when it is back', async () => {
    await write('ringid_1', BYTES);
    renameSync(directory, `${directory}-away`);
    const error = await write('ringid_1', BYTES).catch((thrown: Error) => thrown);
    expect(String(error)).to.match(/ENOENT/);
    renameSync(`${directory}-away`, directory);
    await write('ringid_1', new Uint8Array(8));
    expect(disk.read('ringid_1')![0]).to.equal(0);
  });

  it('leaves nothing behind of what it cannot put in place', async () => {
    mkdirSync(join(directory, 'ringid_1'));
    writeFileSync(join(directory, 'ringid_1', 'x'), '');
    const error = await write('ringid_1', BYTES).catch((thrown: Error) => thrown);
    expect(String(error)).to.match(/EISDIR|ENOTEMPTY/);
    expect(readdirSync(directory)).to.deep.equal(['ringid_1']);
    expect(() => disk.read('ringid_1')).to.throw(/EISDIR|not a regular file/);
  });
});

describe('write-behind store', () => {
  const made = (): { clock: FakeClock; disk: SimDisk; store: WriteBehindStore; log: string[] } => {
    const [clock, disk, log]: [FakeClock, SimDisk, string[]] = [new FakeClock(), new SimDisk(), []];
    const logger = {
      enabled: () => true,
      log: (severity: string, text: string) => void log.push(`${severity} ${text}`),
    };
    return { clock, disk, log, store: new WriteBehindStore(disk, clock, logger) };
  };

  it('has the new bytes at once, and on the disk', () => {
    const { disk, store, log } = made();
    disk.put('a', BYTES);
    expect(store.load('a')).to.deep.equal(BYTES);
    expect(store.kept('a')).to.equal('yes');
    store.save('a', Uint8Array.of(1));
    expect([...store.load('a')!]).to.deep.equal([1]);
    expect([...disk.read('a')!]).to.deep.equal([1]);
    expect(store.kept('a')).to.equal('yes');
    expect(log).to.deep.equal([]);
  });

  it('tells of a full disk once, tries again until it takes the newest bytes, and says so', () => {
    const { clock, disk, store, log } = made();
    disk.trouble = 'full';
    store.save('a', Uint8Array.of(1));
    store.save('a', Uint8Array.of(2));
    store.save('b', Uint8Array.of(3));
    expect(store.kept('a')).to.equal('no');
    expect([...store.load('a')!]).to.deep.equal([2]);
    clock.advance(100_000);
    expect(log).to.have.length(1);
    expect(log[0]).to.match(
      /^error Cannot write to the state directory: "a" cannot be written: .*full.*system\.state_dir/,
    );
    clock.advance(600_000);
    expect(log).to.have.length(2);
    expect(store.failure).to.match(/"b" cannot be written/);
    disk.trouble = undefined;
    clock.advance(30_000);
    expect([store.kept('a'), store.kept('b')]).to.deep.equal(['yes', 'yes']);
    expect([...disk.read('a')!, ...disk.read('b')!]).to.deep.equal([2, 3]);
    expect(log.at(-1)).to.match(/^notice The state directory is writable again/);
    expect(store.failure).to.equal(undefined);
  });

  it('waits for no disk that hangs, and says so after a while', () => {
    const { clock, disk, store, log } = made();
    disk.trouble = 'hangs';
    store.save('a', Uint8Array.of(1));
    expect(store.kept('a')).to.equal('not yet');
    clock.advance(251);
    expect(store.kept('a')).to.equal('no');
    store.save('a', Uint8Array.of(2));
    expect(store.kept('a')).to.equal('no');
    clock.advance(5000);
    expect(log).to.have.length(1);
    expect(log[0]).to.match(/^error Cannot write to the state directory: the disk has not answered for 5 s/);
    disk.trouble = undefined;
    expect([...disk.read('a')!]).to.deep.equal([2]);
    expect(store.kept('a')).to.equal('yes');
  });

  it('gives a disk that is back everything, because it may be another one', () => {
    const { clock, disk, store } = made();
    disk.put('c', BYTES);
    store.load('c');
    store.save('a', Uint8Array.of(1));
    disk.trouble = 'full';
    store.save('b', Uint8Array.of(2));
    disk.clear();
    disk.trouble = undefined;
    clock.advance(1000);
    expect(['a', 'b', 'c'].map((key) => disk.read(key)?.[0])).to.deep.equal([1, 2, 9]);
  });

  it('waits for the last bytes at the end, but not for ever', async () => {
    const { clock, disk, store } = made();
    await store.flush(1000);
    disk.trouble = 'full';
    store.save('a', BYTES);
    const late = store.flush(1000);
    clock.advance(1000);
    await late;
    disk.trouble = undefined;
    await store.flush(1000);
    expect(store.kept('a')).to.equal('yes');
  });

  it('takes no key that leads out of the directory', () => {
    const { store } = made();
    for (const key of ['../x', 'a/b', '', '.hidden', 'a\0b', 'x'.repeat(200)]) {
      expect(() => store.save(key, new Uint8Array(1))).to.throw(/is not a valid store key/);
      expect(() => store.load(key)).to.throw(/is not a valid store key/);
    }
  });
});
