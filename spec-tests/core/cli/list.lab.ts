import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { CkptLibrary } from 'chorale/ckpt';
import { LckLibrary, LockMode } from 'chorale/lck';
import { MsgLibrary } from 'chorale/msg';
import { B_01_01 } from 'chorale/sdk/library';
import { LocalMachine } from '../../../core/daemon/machine/local-machine.js';
import { freePort } from '../../../core/platform/free-port.js';
import type { ListView } from '../../../core/client/protocol/lists.js';
import { eventually } from '../../support/wait.js';
import { TestCluster } from './processes.js';

const TIMEOUT = 60_000_000_000n;

/** A plugin with a long list and a failing one. */
const NUMBERS = `
function* numbers() { for (let i = 0; i < 100000; i++) yield ['Number ' + i, () => [i, 'x'.repeat(200)]]; }
export default {
  name: 'numbers', version: '1', sdk: 1, service: { id: 51, name: 'numbers' },
  create: () => ({ name: 'numbers', id: 51, priority: 10, version: 0, messages: [] }),
  monitoring: { lists: [
    { name: 'numbers', title: 'Numbers', columns: ['Number', 'Value', 'Long text'], size: () => 100000, entries: numbers },
    { name: 'broken', title: 'Broken', columns: ['Name'], size: () => 1, entries() { throw new Error('no entries'); } },
  ] },
};`;

describe('cli: chorale list', () => {
  let cluster: TestCluster;
  let place: string;
  const handles: { finalize(): Promise<void> }[] = [];
  const on = (id: number) => ({ path: join(cluster.runDirectory, `choraled-n${id}.sock`) });
  const list = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.command(1, 'list', ...args);
    expect(code, stderr).to.equal(0);
    return stdout;
  };

  before(async () => {
    place = `127.0.0.1:${await freePort(['127.0.0.1'])}`;
    const system = ['sched_rr: no', '', ''];
    const services = ['chorale/lck', 'chorale/msg', 'chorale/ckpt'];
    cluster = await TestCluster.make({ nodes: 2, system, services });
    for (const id of [1, 2]) {
      system.splice(1, 2, `state_dir: ${cluster.stateDirectory(id)}`, id === 1 ? `http: ${place}` : '');
      cluster.configure(id);
    }
    const [daemon] = await cluster.formed();
    await daemon!.log.find(/HTTP is served at/);
  });

  after(async () => {
    for (const handle of handles) await handle.finalize();
    await cluster.close();
  });

  it("names a lock's holder on another node by node, program and pid, and keeps names as text", async () => {
    const lck = await new LckLibrary(on(2)).initialize({}, B_01_01);
    handles.push(lck);
    for (const name of ['Größe\u001b[2J', 'report', 'l'.repeat(200)]) {
      await (await lck.resourceOpen(name, 1, TIMEOUT)).lock(LockMode.EX, 0, 0n, TIMEOUT);
    }
    const program = `${new LocalMachine().processName(process.pid)} pid ${process.pid}`;
    const lines = (await list('locks')).trimEnd().split('\n');
    expect(lines.map((line) => line.replace(/ {2,}/g, ' | '))).to.deep.equal([
      'Locks (LCK): 3',
      'resource | held by | waiting',
      `Größe\\x1b[2J | n2 ${program} (exclusive) | -`,
      'l'.repeat(200),
      ` | n2 ${program} (exclusive) | -`,
      `report | n2 ${program} (exclusive) | -`,
    ]);
    expect(lines[1]!.length, 'the long name does not widen the table').to.be.below(80);
    expect(await list('locks', '--search', 'GRÖ'))
      .to.contain('Größe')
      .and.not.contain('report');
  });

  it('lists queues and checkpoints, also as JSON', async () => {
    const msg = await new MsgLibrary(on(2)).initialize({}, B_01_01);
    const ckpt = await new CkptLibrary(on(1)).initialize({}, B_01_01);
    handles.push(msg, ckpt);
    await msg.queueOpen('jobs', { creationFlags: 1, size: [99, 99, 99, 99], retentionTime: 0n }, 1, TIMEOUT);
    await msg.messageSend('jobs', { priority: 0, data: new Uint8Array(7) }, TIMEOUT);
    const sizes = { checkpointSize: 81, maxSections: 9, maxSectionSize: 9, maxSectionIdSize: 9 };
    const tickets = await ckpt.checkpointOpen(
      'tickets',
      { creationFlags: 1, retentionDuration: 0n, ...sizes },
      7,
      TIMEOUT,
    );
    await tickets.sectionCreate({ sectionId: 'a' }, new Uint8Array(5));
    expect(await list())
      .to.match(/^jobs +1 +7 +n2$/m)
      .and.match(/^tickets +1 +1 +5$/m);
    expect(JSON.parse(await list('checkpoints', '--json'))).to.deep.equal([
      {
        service: 'ckpt',
        name: 'checkpoints',
        size: 1,
        more: false,
        entries: [{ name: 'tickets', handles: 1, sections: 1, bytes: 5 }],
      },
    ]);
    const { code, stderr } = await cluster.command(1, 'list', 'lock');
    expect(code).to.equal(1);
    expect(stderr).to.match(/has a list "lock"; it has: .*locks/);
  });

  it('reads a long list in pages, searches all of it, and survives a list that fails', async () => {
    const file = join(cluster.directory, 'numbers.mjs');
    writeFileSync(file, NUMBERS);
    await cluster.command(1, 'plugin', 'load', file);
    const [page] = JSON.parse(await list('numbers', '--json', '-n', '3000')) as [{ entries: { value: number }[] }];
    expect(new Set(page.entries.map(({ value }) => value)).size).to.equal(3000);
    expect(page).to.include({ size: 100_000, more: true });
    const answer = await fetch(`http://${place}/lists.json?search=number+99999`);
    const { lists } = (await answer.json()) as { lists: ListView[] };
    expect(lists.flatMap(({ rows }) => rows.map(([name]) => name))).to.deep.equal(['Number 99999']);
    expect((await cluster.command(1, 'status')).stdout).to.match(/^! .*numbers failed \(list broken\): no entries/m);
  });

  it('the page gets the rates of messages', async () => {
    await eventually('a sample with traffic', async () => {
      const lck = await new LckLibrary(on(2)).initialize({}, B_01_01);
      await lck.resourceOpen('report', 1, TIMEOUT);
      await lck.finalize();
      const { rates } = (await (await fetch(`http://${place}/cluster.json`)).json()) as {
        rates: { delivered: number }[];
      };
      return rates.some(({ delivered }) => delivered > 0);
    });
  });
});
