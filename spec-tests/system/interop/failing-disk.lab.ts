import { closeSync, openSync, readFileSync, readdirSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { FileSink } from '../../../core/daemon/log/file-sink.js';
import { TestCluster, type TestDaemon } from '../../core/cli/processes.js';
import { needsLab } from './lab.js';
import { execFileSync, spawnSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';

const mount = (...args: string[]): Buffer => execFileSync('mount', args, { stdio: 'pipe' });

/** Writes until the disk has no byte left. */
function fill(directory: string): void {
  const file = openSync(join(directory, 'filler'), 'w');
  for (let bytes = 4096; bytes > 0;) {
    try {
      writeSync(file, Buffer.alloc(bytes));
    } catch {
      bytes >>= 1;
    }
  }
  closeSync(file);
}

describe('nodes whose state directories take nothing', function () {
  this.timeout(600_000);
  needsLab(this);
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.make({ nodes: 3 });
    for (const id of [1, 2, 3]) mount('-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', cluster.stateDirectory(id));
  });
  afterEach(async () => {
    for (const { child } of cluster.daemons) child.kill('SIGKILL');
    await Promise.all(cluster.daemons.map((daemon) => daemon.ended()));
    for (const line of readFileSync('/proc/mounts', 'utf8').split('\n')) {
      const place = line.split(' ')[1];
      if (place?.startsWith(cluster.directory)) execFileSync('umount', ['-l', place]);
    }
    await cluster.close();
  });

  /** Does something that changes who is there; resolves to the sequence of the ring on which these are then. */
  const change = async (what: () => unknown, daemons: readonly TestDaemon[], news: RegExp): Promise<string> => {
    const marks = daemons.map(({ log }) => log.all.length);
    await what();
    const told = await Promise.all(daemons.map(({ log }, i) => log.find(news, marks[i])));
    return /\(1\.([0-9a-f]+)\)/.exec(told[0]!)![1]!;
  };
  const stored = (id: number): string =>
    readFileSync(join(cluster.stateDirectory(id), `ringid_${id}`))
      .readBigUInt64LE()
      .toString(16);

  it('go on without each other and together, full, read-only and gone, and store everything when they can', async () => {
    const [one, two, three] = (await cluster.formed()) as [TestDaemon, TestDaemon, TestDaemon];
    for (const id of [1, 2, 3]) fill(cluster.stateDirectory(id));
    const full = await change(() => three.kill(), [one, two], /A new membership .*left: 3/);
    await eventually('the stored ring ids', () => stored(1) === full && stored(2) === full);

    // The daemon closes its log a second after the last write.
    await eventually(
      'a read-only mount',
      () => spawnSync('mount', ['-o', 'remount,ro', cluster.stateDirectory(1)]).status === 0,
    );
    execFileSync('umount', ['-l', cluster.stateDirectory(2)]);
    await change(() => cluster.start(3), [one, two], /A new membership .*joined: 3/);
    await one.log.find(/Cannot write to the state directory: .*read-only.*system\.state_dir/);
    await two.log.find(/Cannot write to the state directory: .*no longer mounted/);
    expect(readdirSync(cluster.stateDirectory(2))).to.deep.equal([]);
    const last = await change(() => cluster.daemons.at(-1)!.kill(), [one, two], /A new membership .*left: 3/);

    mount('-o', 'remount,rw', cluster.stateDirectory(1));
    mount('-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', cluster.stateDirectory(2));
    await Promise.all([one, two].map(({ log }) => log.find(/The state directory is writable again/)));
    expect([stored(1), stored(2)]).to.deep.equal([last, last]);
  });

  it('have whole lines in the log after a full disk had room for a part of one', async () => {
    const directory = cluster.stateDirectory(1);
    const sink = new FileSink(join(directory, 'log'));
    const line = 'x'.repeat(3000);
    let failure: unknown;
    while (failure === undefined) await sink.write([line]).catch((error: unknown) => (failure = error));
    mount('-o', 'remount,size=1m', directory);
    await sink.write(['after']);
    await sink.close();
    const lines = readFileSync(join(directory, 'log'), 'utf8').split('\n');
    expect(lines.slice(-2)).to.deep.equal(['after', '']);
    expect(lines.at(-3)).to.have.length.within(1, 2999);
  });
});
