import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { StartRecords } from 'chorale/sdk/agents';
import { silentLogger } from '../../core/base/logger.js';
import { RecordDirectory } from '../../core/platform/record-directory.js';
import { FakeClock } from '../support/fake-clock.js';
import { eventually } from '../support/wait.js';

describe('start records on a real disk', () => {
  let directory: string;
  let clock: FakeClock;
  const path = (...names: string[]): string => join(directory, ...names);
  const idle = (records: StartRecords<unknown>) => eventually('the disk', () => records.isIdle);

  async function open(): Promise<StartRecords<unknown>> {
    const disk = new RecordDirectory(path('started'), path('boot_id'));
    const records = new StartRecords({ disk, clock, log: silentLogger, changed: () => undefined });
    records.load();
    await idle(records);
    return records;
  }

  beforeEach(() => {
    clock = new FakeClock();
    directory = mkdtempSync(join(tmpdir(), 'chorale-records-'));
    writeFileSync(path('boot_id'), 'first\n');
  });

  afterEach(() => rmSync(directory, { recursive: true }));

  it('outlive the daemon under any name, are private, and end with the boot', async () => {
    const records = await open();
    const names = ['web', '../a/b', 'ü'.repeat(300)];
    for (const name of [...names, 'stopped']) for (const version of [1, 2]) records.save(name, { version });
    records.remove('stopped');
    await idle(records);
    const next = await open();
    expect(next.names).to.have.members(names);
    for (const name of names) expect(next.get(name)).to.deep.equal({ version: 2 });
    for (const file of ['started', 'started/first/web.json']) expect(statSync(path(file)).mode & 0o077).to.equal(0);
    writeFileSync(path('boot_id'), 'second\n');
    const rebooted = await open();
    expect([rebooted.names, readdirSync(path('started'))]).to.deep.equal([[], ['second']]);
    expect(rebooted.expired).to.include('web');
  });

  it('count a damaged record, and do not quote it', async () => {
    await open();
    writeFileSync(path('started/first/web.json'), '{"password": hunter2');
    const records = await open();
    expect(records.has('web')).to.equal(true);
    expect(records.errorOf('web')).to.equal(`${path('started/first/web.json')} cannot be read (it is damaged)`);
  });

  it('fail until their directory can be read', async () => {
    writeFileSync(path('started'), '');
    const records = await open();
    expect(records.isLoaded).to.equal(false);
    expect(records.failure).to.contain('cannot be read (ENOTDIR');
    rmSync(path('started'));
    clock.advance(2000);
    await idle(records);
    expect([records.isLoaded, records.failure]).to.deep.equal([true, undefined]);
  });
});
