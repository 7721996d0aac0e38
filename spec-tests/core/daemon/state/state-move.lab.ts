import {
  cpSync,
  existsSync,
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
import fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { silentLogger, type Logger } from '../../../../core/base/logger.js';
import type { StandardDirs } from '../../../../core/base/standard-dirs.js';
import { locateState, refusalOf } from '../../../../core/migrations/files/state-location.js';
import { moveState } from '../../../../core/migrations/files/state-move.js';
import { FileDisk } from '../../../../core/platform/file-disk.js';
import { readMounts } from '../../../../core/platform/mounts.js';
import { SharedDisk } from '../../../../core/platform/shared-disk.js';
import { StateLock } from '../../../../core/daemon/state/lock.js';

const DATA = {
  owner_1: 'owner',
  'coordination.node1.durable/log-1': 'first entries',
  'coordination.node1.durable/log-2': 'later entries',
  'amf.node1.started/web': 'start record',
  'ckpt.node1.stopped/snapshot': 'checkpoints',
  'msg.node1.unstored': '',
  'tickets.counter': "a plugin's value",
};
const OF_COROSYNC = { ringid_1: '12345678', ev_tracking: '1234', fdata: 'lines', 'core.77': 'dump' };
const CHANGES = ['link', 'copyFile', 'mkdir', 'symlink', 'rename', 'rm', 'open'] as const;

describe("the move of a node's data out of Corosync's directory", () => {
  let base: string;
  let dirs: StandardDirs;
  let lines: string[];
  const original = { ...fs };
  const log: Logger = { enabled: () => true, log: (_severity, line) => void lines.push(line) };
  const move = (where = dirs, named: string[] = []) => moveState(where, named, log);
  const dirsOf = (host: string): StandardDirs => ({
    chorale: join(base, host, 'chorale'),
    corosync: join(base, host, 'corosync'),
  });

  function write(directory: string, files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, name)), { recursive: true });
      writeFileSync(join(directory, name), text, { mode: 0o600 });
    }
  }
  function expectFiles(directory: string, files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files))
      expect(readFileSync(join(directory, name), 'utf8')).to.equal(text);
  }
  function expectMoved({ chorale, corosync }: StandardDirs): void {
    expectFiles(chorale, { ...DATA, ringid_1: OF_COROSYNC.ringid_1 });
    expect(statSync(join(chorale, 'owner_1')).mode & 0o777).to.equal(0o600);
    expect(readdirSync(chorale).filter((name) => name.startsWith('move'))).to.deep.equal([]);
    expect(readdirSync(corosync)).to.have.members([...Object.keys(OF_COROSYNC), 'lock']);
  }
  /** Calls `before` ahead of each change of the file system. Across file systems, there are no hard links. */
  function intercept(isAcross: boolean, before: (call: string) => void): void {
    for (const call of CHANGES) {
      const replacement = async (...args: unknown[]): Promise<unknown> => {
        if (call === 'link' && isAcross) throw new Error('EXDEV');
        before(call);
        return Reflect.apply(original[call], fs, args);
      };
      Object.assign(fs, { [call]: replacement });
    }
  }
  const restore = (): void => CHANGES.forEach((call) => Object.assign(fs, { [call]: original[call] }));

  beforeEach(() => {
    base = mkdtempSync(join(tmpdir(), 'chorale-move-'));
    [dirs, lines] = [dirsOf('host'), []];
    write(dirs.corosync, { ...DATA, ...OF_COROSYNC, lock: '', lock_1: '' });
  });
  afterEach(() => {
    restore();
    rmSync(base, { recursive: true });
  });

  it("leaves Corosync's files, and does nothing the next time", async () => {
    expect(locateState(dirs)).to.deep.equal({ directory: dirs.corosync });
    for (let start = 0; start < 2; start++) {
      expect(await move()).to.equal(dirs.chorale);
      expectMoved(dirs);
    }
    expect(lines.filter((line) => line.startsWith('Moved'))).to.have.length(1);
    expect(refusalOf(dirs.corosync)).to.include(`has been moved to ${dirs.chorale}`);
  });

  it("leaves other nodes' directories and the files that the configuration names, and keeps the meaning of links", async () => {
    write(dirs.corosync, { 'n2/owner_2': 'other', authkey: 'key', '../disk/log-1': 'entries' });
    symlinkSync('../disk', join(dirs.corosync, 'big.node1.durable'));
    dirs = { ...dirs, chorale: join(base, 'deeper/below/chorale') };
    await move(dirs, [join(dirs.corosync, 'authkey')]);
    expectFiles(dirs.corosync, { 'n2/owner_2': 'other', authkey: 'key', '../disk/log-1': 'entries' });
    expectFiles(dirs.chorale, { 'big.node1.durable/log-1': 'entries' });
    expect(await move()).to.equal(dirs.chorale);
  });

  it('takes nothing from a host that has only run Corosync', async () => {
    const fresh = dirsOf('fresh');
    write(fresh.corosync, OF_COROSYNC);
    expect(await move(fresh)).to.equal(fresh.chorale);
    expect(readdirSync(fresh.corosync)).to.have.members(Object.keys(OF_COROSYNC));
  });

  for (const isAcross of [false, true]) {
    const where = isAcross ? 'across file systems' : 'on one file system';

    it(`has all data in the directory that counts after a crash at any step, ${where}`, async () => {
      const crashed: StandardDirs[] = [];
      intercept(isAcross, () => {
        cpSync(join(base, 'host'), join(base, `crash${crashed.length}`), { recursive: true });
        crashed.push(dirsOf(`crash${crashed.length}`));
      });
      await move();
      restore();
      expect(crashed).to.have.length.above(20);
      for (const one of crashed) {
        const { directory, refusal } = locateState(one);
        expect(refusal).to.equal(undefined);
        expectFiles(directory, DATA);
        // An older release may use the originals only while they count.
        if (directory === one.chorale) expect(refusalOf(one.corosync)).to.include('has been moved');
        expect(await move(one)).to.equal(one.chorale);
        expectMoved(one);
      }
    });

    it(`lets the node run with all data if the disk is full at any step, and goes on later, ${where}`, async () => {
      const used = new Set<string>();
      for (let failsAt = 0, calls = Infinity; calls >= failsAt; failsAt++) {
        const one = dirsOf(`full${failsAt}`);
        cpSync(dirs.corosync, one.corosync, { recursive: true });
        calls = 0;
        intercept(isAcross, () => {
          if (calls++ === failsAt) throw new Error('ENOSPC');
        });
        // If the commit cannot be synced, neither directory is known to count.
        const directory = await move(one).catch(() => undefined);
        restore();
        used.add(directory === undefined ? 'none' : directory.slice(dirname(directory).length));
        expectFiles(directory ?? one.chorale, DATA);
        if (directory === one.corosync) {
          expect(lines.at(-1)).to.match(/keeps its data in .* ENOSPC/);
          await new StateLock(directory, 1).during(() => undefined);
          expect(readdirSync(one.chorale).filter((name) => !(name in OF_COROSYNC))).to.deep.equal(['lock']);
        }
        expect(await move(one)).to.equal(one.chorale);
        expectMoved(one);
      }
      expect([...used]).to.include.members(['/corosync', '/chorale']);
    });
  }

  it('takes what an older release has written after an interrupted move', async () => {
    write(dirs.chorale, { move_copying: JSON.stringify(['owner_1', 'gone.value']), owner_1: 'o', 'gone.value': 'old' });
    expect(refusalOf(dirs.chorale)).to.include('incomplete copy');
    await move();
    expectMoved(dirs);
    expect(existsSync(join(dirs.chorale, 'gone.value'))).to.equal(false);
  });

  it('does not take an incomplete copy for the data when the original is gone', () => {
    write(dirs.chorale, { move_copying: '["owner_1"]', owner_1: 'o' });
    rmSync(dirs.corosync, { recursive: true });
    expect(locateState(dirs).refusal).to.include('was interrupted');
  });

  for (const [link, target] of [
    ['chorale', 'corosync'],
    ['corosync', 'chorale'],
  ] as const) {
    it(`moves nothing if the directory of ${link} is a link to the other`, async () => {
      renameSync(dirs.corosync, dirs[target]);
      symlinkSync(dirs[target], dirs[link]);
      expect(await move()).to.equal(dirs.chorale);
      expectFiles(dirs.chorale, { ...DATA, ...OF_COROSYNC, lock: '' });
    });
  }

  it('refuses if both directories have data, and changes neither', async () => {
    write(dirs.chorale, { 'coordination.node1.durable/log-1': 'others' });
    expect(await move().catch(String)).to.match(/both .*corosync .* and .*chorale .* have a node's data/);
    expectFiles(dirs.corosync, DATA);
    expectFiles(dirs.chorale, { 'coordination.node1.durable/log-1': 'others' });
  });

  it('does not take a directory that it cannot read for an empty one', () => {
    rmSync(dirs.corosync, { recursive: true });
    symlinkSync(join(base, 'not mounted'), dirs.corosync);
    expect(locateState(dirs).refusal).to.include("may have this node's data, but cannot be read");
    write(dirs.chorale, DATA);
    expect(locateState(dirs)).to.deep.equal({ directory: dirs.chorale });
  });

  it('takes nothing from under another daemon that shares the directory', async () => {
    expect(await new StateLock(dirs.corosync, 2).during(() => move())).to.equal(dirs.corosync);
    expect(lines.at(-1)).to.include('another node or command uses');
    expectFiles(dirs.corosync, DATA);
  });

  describe('with volumes', () => {
    const NAMED = '/var/lib/docker/volumes/chorale/_data ext4';
    const UNNAMED = `/var/lib/docker/volumes/${'5e'.repeat(32)}/_data ext4`;
    const EMPTY_DIR = '/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/state xfs';
    function locate(root: string, corosync?: string, chorale?: string, isContainer = true) {
      if (chorale !== undefined) mkdirSync(dirs.chorale, { recursive: true });
      const rows = [
        ['/', `/ ${root}`],
        [dirs.corosync, corosync],
        [dirs.chorale, chorale],
      ].flatMap(([point, mount]) =>
        mount === undefined ? [] : `2 1 8:1 ${mount.replace(' ', ` ${point} rw shared:1 - `)} /dev/sda rw\n`,
      );
      return locateState(dirs, () => ({ mounts: readMounts(rows.join('')), isContainer }));
    }

    it('stays on a volume that outlasts the new path', () => {
      const cases = [
        ['overlay', NAMED],
        ['btrfs', UNNAMED],
        ['overlay', NAMED, UNNAMED],
        ['overlay', NAMED, EMPTY_DIR],
        // The host has mounted a file system at /var/lib/docker/volumes.
        ['overlay', '/chorale/_data ext4', `/${'5e'.repeat(32)}/_data ext4`],
        ['ext4', NAMED, '/ tmpfs'],
      ];
      for (const [root, corosync, chorale] of cases)
        expect(locate(root!, corosync, chorale).stays).to.include(`mount that volume at ${dirs.chorale}`);
    });

    it('puts a new node on that volume too', () => {
      rmSync(dirs.corosync, { recursive: true });
      mkdirSync(dirs.corosync);
      expect(locate('overlay', NAMED, UNNAMED).directory).to.equal(dirs.corosync);
      expect(locate('overlay', UNNAMED, UNNAMED).directory).to.equal(dirs.chorale);
    });

    it('moves to a path that lasts as long', () => {
      for (const found of [
        locate('ext4', '/ xfs', undefined, false),
        locate('overlay'),
        locate('overlay', UNNAMED, NAMED),
      ])
        expect(found.stays).to.equal(undefined);
    });
  });

  describe('the numbers that Corosync reads too', () => {
    const number = (value: bigint): Buffer => Buffer.from(BigUint64Array.of(value).buffer);
    let disk: SharedDisk;
    const save = (key: string, value: bigint) => promisify(disk.write.bind(disk))(key, number(value));
    beforeEach(() => {
      mkdirSync(dirs.chorale);
      disk = new SharedDisk(new FileDisk(dirs.chorale), new FileDisk(dirs.corosync), silentLogger);
    });

    it('are in both directories, and the higher one counts', async () => {
      await Promise.all([save('ringid_2', 255n), save('lease_2', 1n)]);
      expect(readFileSync(join(dirs.corosync, 'ringid_2'))).to.deep.equal(number(255n));
      expect(existsSync(join(dirs.corosync, 'lease_2'))).to.equal(false);
      for (const [other, counts] of [
        [256n, 256n],
        [4n, 255n],
      ] as const) {
        writeFileSync(join(dirs.corosync, 'ringid_2'), number(other));
        expect(disk.read('ringid_2')).to.deep.equal(number(counts));
      }
      expect(disk.read('ev_tracking')?.toString()).to.equal(OF_COROSYNC.ev_tracking);
    });

    it("outlast Corosync's directory", async () => {
      rmSync(dirs.corosync, { recursive: true });
      await save('ringid_1', 8n);
      expect(disk.read('ringid_1')).to.deep.equal(number(8n));
    });
  });
});
