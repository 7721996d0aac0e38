// @needs redis-server
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import type { Report } from '../../../bench/compare/report.js';
import { namespaceOf, needsLab } from '../interop/lab.js';

const COMPARE = fileURLToPath(new URL('../../../dist/bench/compare.js', import.meta.url));

/** The comparison with Corosync as a person starts it: that it measures, not what. */
// Its floods run at real-time priority.
describe('npm run bench @alone', function () {
  this.timeout(180_000);
  needsLab(this);

  let directory: string;
  let json: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'bench-test-'));
    json = join(directory, 'result.json');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  /** Its temporary files go where the test sees what is left of them. */
  function start(...options: string[]): { child: ChildProcess; said: { out: string; progress: string } } {
    const picture = ['--picture', join(directory, 'picture.svg')];
    const child = spawn(process.execPath, [COMPARE, '--json', json, ...picture, ...options], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, TMPDIR: directory },
    });
    const said = { out: '', progress: '' };
    child.stdout!.on('data', (chunk: Buffer) => (said.out += chunk.toString()));
    child.stderr!.on('data', (chunk: Buffer) => (said.progress += chunk.toString()));
    return { child, said };
  }

  function expectNothingLeft(): void {
    expect(execFileSync('ip', ['netns', 'list'], { encoding: 'utf8' })).to.not.include(namespaceOf(1));
    expect(readdirSync(directory).filter((name) => !/^(result|picture|picture-curve)\./.test(name))).to.deep.equal([]);
  }

  it('measures both systems, and shows it as tables, as JSON and as a picture', async () => {
    const { child, said } = start('--only', 'ping,engine', '--quick', '--seconds', '0.3');
    const [code] = (await once(child, 'close')) as [number];
    expect(code, said.progress).to.equal(0);
    const report = JSON.parse(readFileSync(json, 'utf8')) as Report;
    expect(report.scheduling).to.match(/^SCHED_RR \d+$/);
    for (const work of ['ping 64 B', 'ping 64 B beside a flood of 1000 B', 'load 64 B', 'load 1000 B']) {
      const row = report.rows.find((one) => one.work === work)!;
      expect(row.systems.chorale!.median, work).to.be.above(0);
      expect(row.systems.corosync!.median, work).to.be.above(0);
      const costs = report.costs.find((one) => one.work === work)!;
      expect(costs.cpuMicroseconds.corosync!.median, work).to.be.above(0);
      expect(costs.dropped.chorale!.most, work).to.be.a('number');
      expect(said.out).to.include(work);
    }
    expect(existsSync(join(directory, 'picture.svg'))).to.equal(true);
    expectNothingLeft();
  });

  it('measures programs that talk to each other, beside JGroups if that is installed', async () => {
    const { child, said } = start('--only', 'members', '--quick', '--seconds', '0.4');
    const [code] = (await once(child, 'close')) as [number];
    expect(code, said.progress).to.equal(0);
    const { rows } = JSON.parse(readFileSync(json, 'utf8')) as Report;
    for (const ring of ['3 members, udpu', '3 members, knet', '3 members, knet, encrypted']) {
      const own = rows.filter((row) => row.ring === ring);
      for (const peer of ['chorale/cpg', 'chorale', 'corosync', 'jgroups'] as const) {
        if (own.some(({ notInstalled }) => notInstalled?.includes(peer) === true)) continue;
        // Its encrypted floods stall now and then, which the table says.
        if (peer === 'jgroups' && ring.endsWith('encrypted')) continue;
        const measured = own.filter(({ systems }) => systems[peer] !== undefined).map(({ work }) => work);
        expect(measured, `${peer}, ${ring}:\n${said.progress}`).to.include('ping 64 B');
      }
    }
    expectNothingLeft();
  }).timeout(600_000);

  it('measures fresh daemons, and what calls of the services cost', async () => {
    const { child, said } = start('--only', 'start,services', '--quick');
    const [code] = (await once(child, 'close')) as [number];
    expect(code, said.progress).to.equal(0);
    const { rows } = JSON.parse(readFileSync(json, 'utf8')) as Report;
    const counts = rows.filter(({ figure, goal }) => /^(requests|ring messages)$/.test(figure) && goal !== '');
    // A local read needs no ring.
    const others = rows.filter(({ work, better }) => work !== 'checkpoint read' || better === 'more');
    for (const { systems } of others) expect(systems.chorale?.median, said.progress).to.be.above(0);
    expect(rows.filter(({ systems }) => systems.redis !== undefined)).to.have.length(10);
    expect(counts.map(({ met }) => met)).to.deep.equal(Array<boolean>(20).fill(true));
    for (const text of ['first pings 64 B', 'until it serves', 'queue message']) expect(said.out).to.include(text);
    expectNothingLeft();
  }).timeout(600_000);

  it('measures the C libraries, and says what it needs for openais', async () => {
    const { child, said } = start('--only', 'openais', '--quick');
    const [code] = (await once(child, 'close')) as [number];
    expect(code, said.progress).to.equal(0);
    const { rows } = JSON.parse(readFileSync(json, 'utf8')) as Report;
    expect(rows.map(({ systems }) => systems.chorale!.median > 0)).to.deep.equal(Array<boolean>(8).fill(true));
    expect(said.out).to.include('openais was not measured');
    expectNothingLeft();
  });

  for (const row of ['offered loads', 'from a plugin']) {
    it(`measures both systems in the rows with "${row}"`, async () => {
      const { child, said } = start('--row', row, '--quick');
      const [code] = (await once(child, 'close')) as [number];
      expect(code, said.progress).to.equal(0);
      const { rows } = JSON.parse(readFileSync(json, 'utf8')) as Report;
      expect(rows[0]!.ratio, said.progress).to.be.above(0);
      for (const { systems } of rows) expect(systems.chorale?.median, said.progress).to.be.above(0);
      expect(said.out).to.include('The host took up to');
      expectNothingLeft();
    }).timeout(600_000);
  }

  it('ends on Ctrl-C with what it has, leaves nothing behind, and goes on from there', async () => {
    const { child, said } = start('--only', 'ping', '--quick');
    while (!said.progress.includes('  ping 64 B:')) await once(child.stderr!, 'data');
    child.kill('SIGINT');
    const [code] = (await once(child, 'close')) as [number];
    expect(code, said.progress).to.equal(130);
    expect(said.out).to.include('ping 64 B');
    const before = (JSON.parse(readFileSync(json, 'utf8')) as Report).measurements;
    expect(before).to.not.be.empty;
    expectNothingLeft();

    const second = start('--resume', json);
    const [end] = (await once(second.child, 'close')) as [number];
    expect(end, second.said.progress).to.equal(0);
    const after = (JSON.parse(readFileSync(json, 'utf8')) as Report).measurements;
    expect(after.slice(0, before.length)).to.deep.equal(before);
    expect(after.filter(({ work }) => work === 'ping 64 B').map(({ system }) => system)).to.have.members([
      'chorale',
      'corosync',
    ]);
    expectNothingLeft();
  });
});
