import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { StartRecords } from 'chorale/sdk/agents';
import { silentLogger } from '../../../core/base/logger.js';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { recordDiskOf } from '../../../core/daemon/capabilities/record-disks.js';
import type { CapabilityUser } from '../../../core/host/contract/capabilities.js';
import { RecordDirectory } from '../../../core/platform/record-directory.js';
import { execFileSync, spawnSync } from '../../support/commands.js';
import { FakeClock } from '../../support/fake-clock.js';
import { eventually } from '../../support/wait.js';

describe('start records on a real disk', () => {
  let directory: string;
  let clock: FakeClock;
  let recording = '';
  const path = (...names: string[]): string => join(directory, ...names);
  const idle = (records: StartRecords<unknown>) => eventually('the disk', () => records.isIdle);

  async function open(): Promise<StartRecords<unknown>> {
    const ports = new EventPorts((event, dispatch) => {
      recording += JSON.stringify(event);
      dispatch();
    });
    const user = { run: (_what, callback) => callback(), onEnd: (end) => void end } as CapabilityUser;
    const disk = recordDiskOf(user, ports, new RecordDirectory(path('started'), path('boot_id')));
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

  it('give their passwords to the engine, and not to the recorder', async () => {
    const definition = { parameters: { password: 'hunter2', options: 'user=shop,password=hunter2' } };
    const records = await open();
    await new Promise((resolve) => records.save('db', definition, resolve));
    expect((await open()).get('db')).to.deep.equal(definition);
    expect(recording).to.contain('user=shop').and.not.contain('hunter2');
  });

  it('count a damaged record, and do not quote it', async () => {
    await open();
    writeFileSync(path('started/first/web.json'), '{"password": hunter2');
    const records = await open();
    expect(records.has('web')).to.equal(true);
    expect(records.errorOf('web')).to.equal(`${path('started/first/web.json')} cannot be read (it is damaged)`);
  });

  it('are written, replaced and removed on a full disk, more often than it has spare files', async function () {
    if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'records', directory]).status !== 0) this.skip();
    try {
      writeFileSync(path('boot_id'), 'first\n');
      const records = await open();
      const fill = () =>
        expect(() => writeFileSync(path('other'), Buffer.alloc(2 ** 20), { flag: 'a' })).to.throw('ENOSPC');
      const save = (name: string, value: unknown) => new Promise((resolve) => records.save(name, value, resolve));
      for (let round = 0; round < 150; round++) {
        fill();
        expect(await save('web', { text: 'x'.repeat(300 - round) })).to.equal(undefined);
        records.remove('web');
        await idle(records);
      }
      for (const version of [1, 2]) expect(await save('db', { version })).to.equal(undefined);
      const next = await open();
      expect([next.names, next.get('db')]).to.deep.equal([['db'], { version: 2 }]);
    } finally {
      execFileSync('umount', [directory]);
    }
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
