import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { messageOf } from '../../core/base/errors.js';
import { ConfigFile, type HistoryStep } from '../../core/management/daemon/config-file.js';
import { temporaryDirectory } from '../../core/platform/loopback-layout.js';

describe('management: the file that a rollback would push', () => {
  let directory: string;
  let path: string;
  let file: ConfigFile;

  beforeEach(async () => {
    directory = await temporaryDirectory('chorale-previous-');
    path = join(directory, 'corosync.conf');
    writeFileSync(path, 'second');
    writeFileSync(`${path}.previous`, 'first');
    file = new ConfigFile(path);
    await file.prepare(3, Buffer.from('third'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  async function change(version: number, step: HistoryStep): Promise<void> {
    await file.prepare(version, Buffer.from(`${version}`));
    await file.install(version, step);
  }

  it('goes back one push with each rollback, for ten pushes', async () => {
    for (let version = 3; version <= 14; version++) await change(version, 'add');
    await change(15, 'keep');
    const undone: number[] = [];
    for (let old = await file.previous(); old !== undefined; old = await file.previous()) {
      undone.push(Number(old));
      await change(15 + undone.length, 'take');
    }
    expect(undone).to.deep.equal([13, 12, 11, 10, 9, 8, 7, 6, 5, 4]);
    expect(readdirSync(directory)).to.deep.equal(['corosync.conf']);
  });

  it('stops a push while it cannot be moved away', async () => {
    mkdirSync(`${path}.3.previous`);
    expect(await file.install(3).catch(messageOf)).to.include(`${path}.previous`);
    expect(readFileSync(path, 'utf8')).to.equal('second');
  });

  it('is the replaced file after a push', async () => {
    await file.install(3);
    expect(String(await file.previous())).to.equal('second');
  });

  it('is never an older one if the installation ends halfway', async () => {
    rmSync(`${path}.3.prepared.old`);
    expect(await file.install(3)).to.include('another node');
    expect(await file.previous()).to.equal(undefined);
    await change(4, 'add');
    await change(5, 'take');
    expect(await file.previous()).to.equal(undefined);
  });

  it('is missing on a node that has missed several versions', async () => {
    await file.install(3, 'clear');
    expect(readdirSync(directory)).to.deep.equal(['corosync.conf']);
  });

  it('stops such a node from taking the new version while it cannot be removed', async () => {
    rmSync(`${path}.previous`);
    mkdirSync(`${path}.previous`);
    expect(await file.install(3, 'clear').catch(messageOf)).to.include(`${path}.previous`);
    expect(readFileSync(path, 'utf8')).to.equal('second');
  });
});
