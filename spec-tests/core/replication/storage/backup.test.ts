import {
  closeSync,
  openSync,
  readlinkSync,
  symlinkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { onlyNodeOf, progressOf } from '../../../../core/cli/backup/files.js';
import { checkBackup, restoreBackup } from '../../../../core/cli/backup/restore-backup.js';
import { takeBackup, type BackupOptions } from '../../../../core/cli/backup/take-backup.js';
import { restoredMetadata } from '../../../../core/replication/durable/metadata.js';
import { loadNative } from '../../../../core/platform/native.js';
import { LogBench, bytesOf } from './log-bench.js';

const progress = (): void => undefined;
const refusal = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no error',
    (error: Error) => `${error.name}: ${error.message}`,
  );

describe('the progress of a backup', () => {
  it('is not reported as 0 MiB on a slow host', async () => {
    const lines: string[] = [];
    const progress = progressOf((line) => lines.push(line));
    await sleep(1100);
    progress(30_000);
    progress(3 << 20);
    expect(lines).to.deep.equal(['3 MiB ...']);
  });
});

describe('a backup', () => {
  let root: string;
  let file: string;
  let source: string;
  let target: string;

  /** A snapshot after entry 1, entries 2 and 3 committed, and entry 4 not. */
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'chorale-backup-'));
    [file, source, target] = ['backup', 'source', 'target'].map((name) => join(root, name)) as [string, string, string];
    for (const directory of [join(source, 'test.node1.durable'), target]) mkdirSync(directory, { recursive: true });
    const bench = new LogBench();
    bench.open();
    bench.store('one');
    bench.wait<unknown>((done) => bench.log.saveSnapshot(1, ['state', ''].map(bytesOf), done));
    bench.store('two', 'three');
    bench.log.append(1, bytesOf('four'));
    bench.store();
    for (const [path, bytes] of bench.files) writeFileSync(join(source, path.replace('/', '.node1.durable/')), bytes);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const take = (more: Partial<BackupOptions> = {}) =>
    takeBackup({ file, stateDir: source, nodeId: 1, timeoutMs: 0, progress, ...more });
  const restore = (replace = false) => restoreBackup({ file, stateDir: target, nodeId: 1, replace, progress });

  function restored(): LogBench {
    const bench = new LogBench();
    const directory = join(target, 'test.node1.durable');
    for (const name of readdirSync(directory))
      bench.disk.volume.put(`test/${name}`, readFileSync(join(directory, name)));
    expect(bench.open()).to.deep.equal({ state: 'intact' });
    expect([...bench.log.metadata]).to.deep.equal([...restoredMetadata()]);
    return bench;
  }

  it('names a missing directory, and not its temporary file', async () => {
    const text = await refusal(take({ file: join(root, 'backups/monday') }));
    expect(text).to.include(`the directory ${root}/backups does not exist: create it`).and.not.to.include('.new');
  });

  it('keeps a symbolic link, and writes its target', async () => {
    symlinkSync('real', file);
    await take();
    expect(readlinkSync(file)).to.equal('real');
    expect((await checkBackup(join(root, 'real'))).services).to.have.length(1);
  });

  it('goes through a pipe', async () => {
    loadNative().makeFifo(file);
    await Promise.all([take(), restore()]);
    expect(restored().entries).to.deep.equal(['two', 'three', 'four']);
  });

  it('goes to an open descriptor, whose file becomes private', async () => {
    const fd = openSync(file, 'w', 0o644);
    const { ino } = statSync(file);
    await take({ file: `/dev/fd/${fd}` }).finally(() => closeSync(fd));
    expect(statSync(file)).to.include({ ino, mode: 0o100600 });
    expect((await checkBackup(file)).services).to.have.length(1);
  });

  it('of a running node has the committed changes', async () => {
    await take({ services: [{ service: 'test', index: 2 }] });
    expect(statSync(file).mode & 0o777).to.equal(0o600);
    expect((await restore()).services).to.deep.equal([{ service: 'test', index: 3 }]);
    const { loaded, entries, log } = restored();
    expect([loaded, entries, log.committed]).to.deep.equal([['state', ''], ['two', 'three'], 3]);
  });

  it('has what can be saved, and names the services that it lacks', async () => {
    for (const name of ['behind', 'unloaded']) mkdirSync(join(source, `${name}.node1.durable`));
    const services = ['behind', 'test'].map((service) => ({ service, index: 2 }));
    const { missing } = await take({ services, missing: [{ service: 'failed', reason: 'a mistake' }] });
    expect(missing!.map(({ service }) => service)).to.deep.equal(['failed', 'unloaded', 'behind']);
    expect(await restore()).to.deep.include({ missing, services: [{ service: 'test', index: 3 }] });
  });

  it('replaces no earlier backup if it lacks a service', async () => {
    await take();
    const complete = readFileSync(file);
    const summary = await take({ missing: [{ service: 'failed', reason: 'a mistake' }] });
    expect(readFileSync(file)).to.deep.equal(complete);
    expect(summary.file).to.equal(`${file}.partial`);
    file = summary.file!;
    expect(await restore()).to.deep.include({ missing: summary.missing });
  });

  it('of a stopped node also has the changes that may have been acknowledged', async () => {
    await take();
    await restore();
    expect(restored().entries).to.deep.equal(['two', 'three', 'four']);
  });

  it('fails, and keeps the previous file, if the disk is behind or damaged', async () => {
    writeFileSync(file, 'previous');
    expect(await refusal(take({ services: [{ service: 'test', index: 4 }] }))).to.include(
      'the disk has change 3, and the cluster has 4',
    );
    writeFileSync(join(source, 'test.node1.durable/snapshot-00000001'), 'rot', { flag: 'r+' });
    expect(await refusal(take())).to.match(/^CommandError: .*snapshot-00000001 is damaged/);
    expect([readFileSync(file, 'utf8'), readdirSync(root)]).to.deep.equal(['previous', ['backup', 'source', 'target']]);
  });

  it('says that a state directory does not exist', async () => {
    expect(await refusal(onlyNodeOf(join(root, 'absent')))).to.match(/absent does not exist: .*create it/);
  });

  it('needs the id of the node if several share the state directory', async () => {
    expect(await onlyNodeOf(source)).to.equal(1);
    writeFileSync(join(source, 'ringid_2'), '');
    expect(await refusal(onlyNodeOf(source)))
      .to.include('the nodes 1, 2')
      .and.to.include('--node');
    expect(await refusal(take({ nodeId: 2 }))).to.include('no durable state of node 2');
  });

  it('replaces existing state only on request, and keeps it', async () => {
    await take();
    await restore();
    writeFileSync(join(target, 'clustermap.node1.keys-lab'), 'newer keys');
    expect(await refusal(restore())).to.include('with --replace');
    const { kept } = await restore(true);
    expect(readdirSync(target).map((name) => join(target, name))).to.have.members([
      ...kept,
      join(target, 'test.node1.durable'),
    ]);
    expect(kept).to.have.length(2);
  });

  it('moves the state of a service aside that was deployed after it, but not one that it lacks', async () => {
    renameSync(join(source, 'test.node1.durable'), join(source, 'deployments.node1.durable'));
    await take({ missing: [{ service: 'failed', reason: 'it has failed' }] });
    for (const name of ['later', 'failed', 'plugin']) mkdirSync(join(target, `${name}.node1.durable`));
    writeFileSync(join(target, 'deployments.names'), 'failed\nlater\nunfetched\n');
    const { kept } = await restore(true);
    expect(kept.map((path) => path.replace(/\.replaced-.*/, ''))).to.deep.equal([join(target, 'later.node1.durable')]);
  });

  it('that is damaged, cut off or something else is refused, and leaves nothing behind', async () => {
    await take();
    const whole = readFileSync(file);
    const flipped = (at: number): Uint8Array => whole.map((byte, i) => (i === at ? byte ^ 1 : byte));
    const broken: [Uint8Array | string, string][] = [
      ['', 'is not a backup'],
      ['totem {\n  version: 2\n  cluster_name: lab\n}\n', 'is not a backup'],
      [flipped('chorale backup '.length), 'the version that wrote it'],
      ...['test', 'state', 'three', 'takenAt'].flatMap((text): [Uint8Array, string][] => [
        [flipped(whole.indexOf(text)), 'is damaged'],
        [whole.subarray(0, (whole.indexOf(text) & ~31) - 32), 'is damaged or cut off'],
      ]),
      [Buffer.concat([whole, whole]), 'is damaged'],
    ];
    for (const [bytes, text] of broken) {
      writeFileSync(file, bytes);
      for (const work of [() => checkBackup(file), restore])
        expect(await refusal(work()))
          .to.include('CommandError')
          .and.to.include(text);
      expect(readdirSync(target)).to.deep.equal([]);
    }
    expect(await refusal(checkBackup(root))).to.include('is not a regular file');
    expect(await refusal(checkBackup(join(root, 'missing')))).to.match(/^CommandError: .*ENOENT/);
  });
});
