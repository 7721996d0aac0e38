// @cpus 1
// @needs root psql unshare /usr/lib/postgresql
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chownSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { freePort } from '../../../../../../core/platform/free-port.js';
import { eventually } from '../../../../../support/wait.js';
import { JoinedHosts } from './joined-hosts.js';
import rows from './rows.js';

const ROWS = 10_000;
const CONCURRENCY = 16;
const PASSWORD = 'hunter2hunter2';
const WAIT_MS = 240_000;
const NOBODY = { uid: 65534, gid: 65534, cwd: '/' };
const SOURCE = readFileSync(new URL('rows.ts', import.meta.url), 'utf8');
const execute = promisify(execFile);

describe('a service that inserts rows into PostgreSQL without an idempotency key', function () {
  this.timeout(1_200_000);
  let [directory, bin, port] = ['', '', 0];
  let server: ChildProcess | undefined;
  let rig: JoinedHosts;

  async function sql(statement: string): Promise<string> {
    const url = `postgresql://postgres:${PASSWORD}@127.0.0.1:${port}`;
    return (await execute(`${bin}/psql`, ['-XAtc', statement, url])).stdout.trim();
  }
  const count = async (): Promise<number> => Number(await sql('select count(*) from rows'));
  const pace = (seconds: number) => sql(`update pace set seconds = ${seconds}`);
  /** Each query starts two processes, so they are few. */
  const poll = (what: string, test: () => Promise<boolean>) => eventually(what, () => sleep(500).then(test), WAIT_MS);

  function deploy(source: string): Promise<string> {
    writeFileSync(join(directory, 'rows.ts'), source);
    return rig.run(2, 'service', 'deploy', join(directory, 'rows.ts'));
  }

  function pushSettings(node: number): Promise<string> {
    const files = ['node', 'password'].map((name) => `${name}_from_file: ${rig.local}/${name}\n`).join('');
    appendFileSync(rig.fileOf(node), `service_settings {\nrows {\nport: ${port}\n${files}}\n}\n`);
    return rig.run(node, 'config', 'push');
  }

  async function withRows<T>(node: number, operation: string, ...args: number[]): Promise<T> {
    await using client = await rig.connect(node);
    return (await client.call(rows.name, operation, args, { timeoutMs: WAIT_MS })) as T;
  }

  async function start(node: number): Promise<void> {
    await rig.start(node);
    await withRows(node, 'counts');
  }

  async function moreRows(): Promise<void> {
    const before = await count();
    await poll('more rows', async () => (await count()) > before + CONCURRENCY);
  }

  async function finish(total: number, node = 2): Promise<void> {
    await pace(0);
    await using client = await rig.connect(node);
    await poll('all results', async () => {
      const { done, failed } = await client.service(rows).counts();
      expect(failed).to.deep.equal([]);
      return done === total;
    });
    await pace(1);
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-rows-'));
    chownSync(directory, NOBODY.uid, NOBODY.gid);
    writeFileSync(join(directory, 'password'), PASSWORD);
    bin = `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql').at(-1)}/bin`;
    port = await freePort(['127.0.0.1']);
    const data = ['-D', join(directory, 'data')];
    await execute(
      `${bin}/initdb`,
      [...data, '-NU', 'postgres', '-A', 'password', `--pwfile=${directory}/password`],
      NOBODY,
    );
    const options = ['-F', '-h', '127.0.0.1', '-p', `${port}`, '-k', directory, '-N', '200'];
    server = spawn(`${bin}/postgres`, [...data, ...options], { ...NOBODY, stdio: 'ignore' });
    const tables = 'create table rows (n int, node int, serial serial); create table pace as select 1.0 as seconds';
    await poll('PostgreSQL', () => sql(tables).then(Boolean, () => false));
    rig = new JoinedHosts(directory, [1, 2, 3, 4]);
    for (const node of [1, 2, 3, 4]) writeFileSync(rig.fileOf(node, 'node'), `${node}`);
    for (const node of [1, 2, 4]) writeFileSync(rig.fileOf(node, 'password'), PASSWORD);
    await rig.init(1);
    await pushSettings(1);
    await rig.join(2);
    await deploy(SOURCE);
  });
  after(async () => {
    rig?.kill();
    if (server?.kill('SIGQUIT')) await once(server, 'close');
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  it(`has each of ${ROWS} rows once after a join, a drained rolling restart, deployments and a rollback`, async () => {
    for (let first = 0; first < ROWS; first += 500) await withRows(2, 'add', first, 500);
    const restart = (node: number) => async () => {
      await rig.run(node, 'node', 'drain');
      await rig.run(node, 'leave');
      await start(node);
    };
    for (const step of [
      () => rig.join(3),
      ...[1, 2, 3].map(restart),
      () => deploy(SOURCE.replace('slice(0, 10)', 'slice(0, 7)')),
      () => rig.run(2, 'service', 'rollback', 'rows'),
      () => deploy(SOURCE.replace("name: 'rows',", '$& version: 2,')),
    ]) {
      await moreRows();
      await step();
    }
    expect(await count()).to.be.below(ROWS);
    expect(await rig.run(1, 'status')).to.match(/node 3 (\(.+\) )?runs no effects/);
    await finish(ROWS);
    expect(await sql('select count(*), count(distinct n) from rows')).to.equal(`${ROWS}|${ROWS}`);
    expect([1, 2, 3].map((node) => readFileSync(rig.fileOf(node, 'log'), 'utf8')).join()).not.to.include(
      'has failed in attempt',
    );
  });

  it('repeats only the runs in flight at a kill', async () => {
    for (const first of [0, 500, 1000, 1500]) await withRows(2, 'add', ROWS + first, 500);
    for (let kills = 0; kills < 2; kills++) {
      await moreRows();
      const node = Number(await sql('select node from rows order by serial desc limit 1'));
      rig.kill([node]);
      await start(node);
    }
    await finish(ROWS + 2000);
    const repeated = (await count()) - ROWS - 2000;
    console.log(`      two kills have repeated ${repeated} runs`);
    expect(await sql('select count(distinct n) from rows')).to.equal(`${ROWS + 2000}`);
    // A kill can meet the runs of one second, and the uncommitted results of the second before.
    expect(repeated).to.be.within(1, 2 * 2 * CONCURRENCY);
  });

  it('waits for its settings after a restore, while an operator cancels a part of the work', async () => {
    await pace(50);
    await withRows(2, 'add', 20_000, 200);
    const running = () => rig.run(3, 'service', 'timers', 'rows', '--state', 'running', '-n', '1');
    await poll('a run', async () => /^row\/\d+ .* running on node [12] {2}age /.test(await running()));
    const backup = join(directory, 'backup');
    await rig.run(2, 'backup', backup);
    rig.kill();
    await sql('truncate rows; update pace set seconds = 0');
    await rig.init(4, '--from-backup', backup);
    await withRows(4, 'counts');
    expect(await rig.run(4, 'status')).to.include('add node, password, port to service_settings');
    expect(
      await rig.run(4, 'service', 'drop', 'rows', '--prefix', 'row/201', '--state', 'pending', '--force'),
    ).to.include('100 timers removed');
    await pushSettings(4);
    await finish(ROWS + 2100, 4);
    expect(await count()).to.equal(100);
  });
});
