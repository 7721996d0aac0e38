import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { messageOf } from '../../core/base/errors.js';
import { ConfigFile } from '../../core/management/daemon/config-file.js';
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

  it('is the replaced file after a push', async () => {
    await file.install(3);
    expect(String(await file.previous())).to.equal('second');
  });

  it('is never an older one if the installation ends halfway', async () => {
    rmSync(`${path}.3.prepared.old`);
    await file.install(3);
    expect(await file.previous()).to.equal(undefined);
  });

  it('is missing on a node that has missed several versions', async () => {
    await file.install(3, false);
    expect(readdirSync(directory)).to.deep.equal(['corosync.conf']);
  });

  it('stops such a node from taking the new version while it cannot be removed', async () => {
    rmSync(`${path}.previous`);
    mkdirSync(`${path}.previous`);
    expect(await file.install(3, false).catch(messageOf)).to.include(`${path}.previous`);
    expect(readFileSync(path, 'utf8')).to.equal('second');
  });
});
