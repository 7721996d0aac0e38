import {
  closeSync,
  constants,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { constants as system, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import type { DiskRequest, DiskResult, ServiceDisk } from '../../../../core/base/service-disk.js';
import { nativeCalls } from '../../../../core/platform/blocking-calls.js';
import { DirectoryDisk } from '../../../../core/platform/directory-disk.js';
import { NodeClock } from '../../../../core/platform/node-clock.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SimVolume } from '../../../../core/sdk/testing/sim-volume.js';
import { bytesOf, textOf } from './log-bench.js';

const submit = (disk: ServiceDisk, request: DiskRequest): Promise<DiskResult> =>
  new Promise((resolve) => disk.submit(request, resolve));
const write = (name: string, offset: number, ...texts: string[]): DiskRequest => ({
  op: 'write',
  name,
  offset,
  parts: texts.map(bytesOf),
});

describe("a service's disk", () => {
  let stateDir: string;
  let directory: string;
  let real: DirectoryDisk;
  beforeEach(() => {
    stateDir = mkdtempSync(join(tmpdir(), 'chorale-disk-'));
    directory = join(stateDir, 'test.durable');
    real = new DirectoryDisk(directory);
  });
  afterEach(() => {
    real.release();
    rmSync(stateDir, { recursive: true, force: true });
  });
  const simulated = (): ServiceDisk =>
    new SimVolume(new Random(1)).diskOf({ service: 'test', run: (_what, callback) => callback() }, new NodeClock());

  for (const kind of ['real', 'simulated']) {
    it(`follows the contract when it is ${kind}`, async () => {
      const disk = kind === 'real' ? real : simulated();
      const read = async (name: string, offset = 0): Promise<string> =>
        textOf((await submit(disk, { op: 'read', name, offset, length: 100 })).bytes!);
      expect(await submit(disk, { op: 'list' })).to.deep.include({ files: [] });
      expect((await submit(disk, write('a', 3, 'late'))).error).to.include('ENOENT');
      disk.submit(write('a', 0, 'one', '', 'two'), () => undefined);
      expect(await submit(disk, { op: 'list' })).to.deep.include({ files: [{ name: 'a', size: 6 }] });
      await submit(disk, write('a', 5, 'ice'));
      expect([await read('a', 3), await read('a', 50)]).to.deep.equal(['twice', '']);
      await submit(disk, write('b', 0, 'replaced'));
      await submit(disk, { op: 'rename', name: 'a', to: 'b' });
      await submit(disk, { op: 'truncate', name: 'b', length: 2 });
      await submit(disk, write('b', 3, '!'));
      expect(await read('b')).to.equal('on\0!');
      for (const name of ['a', 'b']) expect(await submit(disk, { op: 'remove', name })).to.deep.equal({});
      expect((await submit(disk, { op: 'read', name: 'b', offset: 0, length: 1 })).error).to.include('ENOENT');
    });
  }

  it('creates its directory with the first file, both for their owner alone', async () => {
    expect((await submit(real, { op: 'list' })).freeBytes).to.be.above(0);
    expect(existsSync(directory)).to.equal(false);
    await submit(real, write('a', 0, 'x'));
    expect([directory, join(directory, 'a')].map((path) => statSync(path).mode & 0o777)).to.deep.equal([0o700, 0o600]);
  });

  it('syncs each write, with fdatasync where O_DSYNC is refused', async () => {
    const { blockingCalls } = nativeCalls();
    const { open, fdatasync } = blockingCalls;
    const calls: string[] = [];
    blockingCalls.open = (done, path, flags, mode) => {
      if ((flags & constants.O_DSYNC) === 0) return open(done, path, flags, mode);
      calls.push('O_DSYNC');
      done(-system.errno.EINVAL, '');
    };
    blockingCalls.fdatasync = (done, fd) => {
      calls.push('fdatasync');
      fdatasync(done, fd);
    };
    try {
      for (const offset of [0, 1]) expect(await submit(real, write('a', offset, 'x'))).to.deep.equal({});
    } finally {
      Object.assign(blockingCalls, { open, fdatasync });
    }
    expect(calls).to.deep.equal(['O_DSYNC', 'fdatasync', 'fdatasync']);
  });

  it('writes more parts than one system call takes', async () => {
    const texts = Array.from({ length: 5000 }, (_, i) => (i % 7 === 0 ? '' : String(i).padEnd(20)));
    expect(await submit(real, write('a', 0, ...texts))).to.deep.equal({});
    expect(readFileSync(join(directory, 'a'), 'utf8')).to.equal(texts.join(''));
  });

  it('notices that an open file was deleted: within a second, or when it creates another', async () => {
    for (const createsOther of [true, false]) {
      await submit(real, write('a', 0, 'x'));
      rmSync(directory, { recursive: true });
      await (createsOther ? submit(real, write('b', 0, 'x')) : sleep(1010));
      expect((await submit(real, write('a', 1, 'x'))).isMissing).to.equal(true);
    }
  });

  it('removes a large file in steps, unless a reader or a hard link still has it', async () => {
    const { blockingCalls } = nativeCalls();
    const { ftruncate } = blockingCalls;
    const [path, link, size] = [join(directory, 'a'), join(stateDir, 'link'), 4_000_000];
    const stepsToRemove = async <T>(keep: () => T): Promise<[steps: number, kept: T]> => {
      mkdirSync(directory, { recursive: true });
      writeFileSync(path, new Uint8Array(size));
      const kept = keep();
      let steps = 0;
      Object.assign(blockingCalls, {
        ftruncate: (...args: Parameters<typeof ftruncate>) => (steps++, ftruncate(...args)),
      });
      try {
        expect(await submit(real, { op: 'remove', name: 'a' })).to.deep.equal({});
      } finally {
        Object.assign(blockingCalls, { ftruncate });
      }
      expect(existsSync(path)).to.equal(false);
      return [steps, kept];
    };
    expect((await stepsToRemove(() => undefined))[0]).to.equal(7);
    await stepsToRemove(() => linkSync(path, link));
    expect(statSync(link).size).to.equal(size);
    const [, reader] = await stepsToRemove(() => openSync(path, 'r'));
    const { length } = readFileSync(reader);
    closeSync(reader);
    expect(length).to.equal(size);
  });

  it('shrinks a removed file only when no crash can bring its name back', async () => {
    const { blockingCalls } = nativeCalls();
    const { unlink, fsync, ftruncate } = blockingCalls;
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'a'), new Uint8Array(1_000_000));
    const calls: string[] = [];
    Object.assign(blockingCalls, {
      unlink: (...args: Parameters<typeof unlink>) => (calls.push('unlink'), unlink(...args)),
      fsync: (...args: Parameters<typeof fsync>) => (calls.push('fsync'), fsync(...args)),
      ftruncate: (...args: Parameters<typeof ftruncate>) => (calls.push('ftruncate'), ftruncate(...args)),
    });
    try {
      expect(await submit(real, { op: 'remove', name: 'a' })).to.deep.equal({});
    } finally {
      Object.assign(blockingCalls, { unlink, fsync, ftruncate });
    }
    expect(calls).to.deep.equal(['unlink', 'fsync', 'ftruncate']);
  });

  it('writes nothing outside its directory', async () => {
    const other = join(stateDir, 'other');
    writeFileSync(other, 'kept');
    await submit(real, write('a', 0, 'x'));
    symlinkSync(other, join(directory, 'link'));
    expect((await submit(real, write('link', 0, 'x'))).error).to.include('ELOOP');
    expect((await submit(real, write('../other', 0, 'x'))).error).to.include('not a valid file name');
    expect(readFileSync(other, 'utf8')).to.equal('kept');
  });
});
