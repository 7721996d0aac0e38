// @needs /usr/lib/ocf/resource.d/heartbeat/Dummy
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { Lines } from './lines.js';
import { CHORALE, TestCluster, run, start } from './processes.js';

const DUMMY = 'ocf:heartbeat:Dummy';
const PGSQL = 'ocf:heartbeat:pgsql';

describe("cli: chorale amf add, with Debian's agent", function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  const path = (name: string): string => join(cluster.directory, name);
  const amf = (...words: string[]) => cluster.command(1, 'amf', ...words);

  before(async () => {
    cluster = await TestCluster.make({ nodes: 1, services: ['chorale/amf'] });
    await cluster.formed();
  });
  after(() => cluster.close());

  it('checks parameters, and returns when the application runs', async () => {
    const wrong = await amf('add', 'shop', DUMMY, 'colour=red', '--dry-run');
    expect(wrong.stderr).to.match(/Warning: n1: ocf:heartbeat:Dummy has no parameter "colour"/);
    expect(wrong.code).to.equal(0);
    const { stdout, stderr } = await amf('add', 'shop', DUMMY, `state=${path('a')}`, 'fake=x,password=hunter2');
    expect(stdout).to.include('shop runs on n1.');
    expect(stderr).to.include('waits for "chorale fence ack"').and.not.include('not stored');
    expect(existsSync(path('a'))).to.equal(true);
    expect((await amf('repaired', 'shop')).stderr).to.include('has no failures to forget');
  });

  it('exports a file without passwords, which loads without a change', async () => {
    writeFileSync(path('out.json'), (await amf('export')).stdout);
    expect(readFileSync(path('out.json'), 'utf8'))
      .to.include('password=***')
      .and.not.include('hunter2');
    expect((await amf('load', path('out.json'))).stdout.trim()).to.equal('nothing changes');
  });

  it('returns to the parameters that have run', async () => {
    const { code, stderr } = await amf('set', 'shop', `state=${path('missing/a')}`);
    expect(stderr).to.match(/Dummy on n1: .*No such file.*\nThe change is rolled back. shop runs on n1/);
    expect([code, existsSync(path('a'))]).to.deep.equal([1, true]);
    expect((await amf('export')).stdout).to.equal(readFileSync(path('out.json'), 'utf8'));
  });

  it('leaves a frozen application alone, and tells its history', async () => {
    expect((await amf('freeze', 'shop')).stdout).to.include('shop is frozen');
    expect((await amf('lock', 'shop')).stderr).to.include('run "chorale amf unfreeze shop" first');
    expect((await amf('unfreeze', 'shop')).stdout).to.include('shop is supervised again');
    expect((await amf('history', 'shop')).stdout).to.match(/shop runs on .*has frozen it.*has unfrozen it/s);
  });

  it('shows its state, node, time and reason, and then the tables that scripts read', async () => {
    expect((await amf()).stdout).to.match(
      /^application +state +node +since +why\nshop +running +n1 +[\d-]+ [\d:]+ +\S.*\n\nshop\n +SU .*\n +shop\/n1 +n1 +in service/,
    );
    expect((await amf('lock', 'shop')).stdout).to.match(/^application .*\nshop +locked +- .*\nshop is locked\n$/);
    expect(JSON.parse((await amf('unlock', 'shop', '--json')).stdout)).to.include({ name: 'safApp=shop' });
    const { workloads } = JSON.parse((await cluster.command(1, 'status', '--json')).stdout) as { workloads: object[] };
    expect(workloads[0])
      .to.deep.include({ name: 'shop', state: 'running', nodes: ['n1'] })
      .and.include.keys('sinceMs', 'reason');
  });

  it('does not restart it for a misspelt parameter, nor stop it for a file that lacks it', async () => {
    const before = (await amf('export')).stdout;
    expect((await amf('set', 'shop', `statte=${path('b')}`)).stderr).to.match(/no parameter "statte".*--force/s);
    writeFileSync(path('empty.json'), '{}');
    expect((await amf('load', path('empty.json'))).stderr).to.match(/shop runs on n1, and would stop.*--force/s);
    writeFileSync(path('typo.json'), before.replace('"state"', '"statte"'));
    expect((await amf('load', path('typo.json'))).stderr).to.match(/no parameter "statte".*--force/s);
    const components = { other: { agent: DUMMY } };
    writeFileSync(path('part.json'), JSON.stringify({ applications: { shop: { nodes: '*', components } } }));
    expect((await amf('load', path('part.json'))).stderr).to.match(/its component Dummy would stop.*--force/s);
    expect([(await amf('export')).stdout, existsSync(path('a'))]).to.deep.equal([before, true]);
  });

  it('changes a parameter, and removes the application only with --force', async () => {
    expect((await amf('set', 'shop', `state=${path('b')}`)).code).to.equal(0);
    expect([path('a'), path('b')].map(existsSync)).to.deep.equal([false, true]);
    expect((await amf('remove', 'shop')).stderr).to.match(/shop runs on n1, and would stop.*--force/s);
    expect(existsSync(path('b'))).to.equal(true);
    const { code, stdout } = await amf('remove', 'shop', '--force');
    expect(stdout)
      .to.include(`"state": "${path('b')}"`)
      .and.not.include('hunter2');
    expect(code).to.equal(0);
    expect(existsSync(path('b'))).to.equal(false);
  });

  it('undoes the removal and then the change before it, and redoes that', async () => {
    const config = (...words: string[]) => cluster.command(1, 'config', ...words);
    const active = (): boolean[] => [path('a'), path('b')].map(existsSync);
    expect((await config('history')).stdout)
      .to.match(/amf, by \S+ on n1\n +shop components.Dummy.parameters.state: \S+a -> \S+b\n.*\n +shop is removed/)
      .and.not.include('hunter2');
    expect((await config('undo')).stdout).to.include('shop runs on n1');
    expect(active()).to.deep.equal([false, true]);
    await config('undo');
    expect(active()).to.deep.equal([true, false]);
    expect((await config('undo')).stderr).to.match(/shop runs on n1, and would stop.*--force/s);
    await config('redo');
    expect(active()).to.deep.equal([false, true]);
    expect((await amf('export', '--passwords')).stdout).to.include('hunter2');
    expect((await config('redo', '--force')).stdout).to.include('shop has stopped');
    expect((await config('redo')).stderr).to.include('nothing to redo');
  });

  it('says that a stop still fails after a repair', async () => {
    const stop = `test ! -e ${path('busy')}`;
    const components = { mount: { instantiate: 'true', terminate: stop, cleanup: stop } };
    writeFileSync(path('in.json'), JSON.stringify({ applications: { stuck: { nodes: ['n1'], components } } }));
    await amf('load', path('in.json'));
    await eventually('its start', async () => /stuck +running/.test((await amf()).stdout));
    writeFileSync(path('busy'), '');
    expect((await amf('lock', 'safApp=stuck', '--timeout', '5')).stderr).to.include('has failed to stop on n1');
    expect((await amf('repaired', 'safApp=stuck')).stderr).to.include('stuck has failed to stop on n1');
    rmSync(path('busy'));
  });
});

describe('cli: chorale amf add on an embedded node', () => {
  it('does not look for a corosync.conf', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-dev-'));
    const env = { CHORALE_RUN_DIR: directory, TMPDIR: directory };
    const dev = start(CHORALE, ['dev', 'chorale/amf'], env);
    const closed = once(dev, 'close');
    try {
      await new Lines(dev.stdout).find(/is ready/);
      const { stdout, stderr } = await run(CHORALE, ['amf', 'add', 'shop', DUMMY, `state=${directory}/shop`], env);
      expect(stdout, stderr).to.include('shop runs on');
      expect(stderr).not.to.include('corosync.conf');
    } finally {
      dev.kill();
      await closed;
      rmSync(directory, { recursive: true, force: true });
    }
  });
});

// The nodes share this machine's files, so each of them finds a Dummy whose state file exists.
describe('cli: the checks before a change of AMF, on two nodes', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  const path = (name: string): string => join(cluster.directory, name);
  const amf = (...words: string[]) => cluster.command(1, 'amf', ...words);

  before(async () => {
    cluster = await TestCluster.make({ nodes: 2, services: ['chorale/amf'] });
    await cluster.formed();
  });
  after(() => cluster.close());

  it('warns of what will not work, and removes an application that does not start', async () => {
    const { code, stderr } = await amf('add', 'db', PGSQL, 'pgdata=/none', 'pgctl=/none/env');
    // Only root can run the validation read-only.
    if (process.getuid!() === 0)
      expect(stderr).to.match(
        /n1, n2: \S+ needs the program \/none\/env, which is missing: give it pgctl=\/usr\/bin\/env/,
      );
    expect(stderr).not.to.include('replicate');
    expect(stderr).to.match(/pgsql on n1: .*\/none\/env\nThe change is rolled back. db has stopped, and is removed/);
    expect(code).to.equal(1);
  });

  it('refuses a first start while the resource is active on a node that would not be probed', async () => {
    const parameters = { state: path('stray') };
    const components = { one: { agent: DUMMY, parameters } };
    writeFileSync(path('stray'), '');
    writeFileSync(path('in.json'), JSON.stringify({ applications: { shop: { nodes: ['n1'], components } } }));
    const add = ['add', 'shop', '--nodes', 'n1', DUMMY, `state=${path('stray')}`];
    for (const words of [add, ['load', path('in.json')]])
      expect((await amf(...words)).stderr).to.match(/n2: \w+ is active there, outside the nodes of shop/);
    expect((await amf(...add.toSpliced(2, 2))).stderr).to.match(/n1, n2: Dummy is active there already.*--take-over/);
    rmSync(path('stray'));
    expect((await amf(...add)).stdout).to.include('shop runs on n1.');
    expect((await amf('set', 'shop', 'fake=1')).stdout).to.include('shop runs on n1.');
  });

  it('knows a resource of another application by another spelling of its path', async () => {
    const { stderr } = await amf('add', 'other', DUMMY, `state=${cluster.directory}//./stray`);
    expect(stderr).to.include(`application shop has ${DUMMY} with the same state already`);
  });

  it('moves and locks an application that the command before is still starting or stopping', async () => {
    await amf('add', 'slow', '--no-wait', 'ocf:heartbeat:Delay', 'startdelay=1', 'stopdelay=1', 'mondelay=0');
    expect((await amf('move', 'slow')).stdout).to.include('slow runs on n2.');
    await amf('set', 'slow', '--no-wait', 'stopdelay=0');
    expect((await amf('lock', 'safApp=slow')).stdout).to.include('safApp=slow is locked');
  });
});

describe('cli: chorale amf load on a node without quorum', function () {
  this.timeout(60_000);
  let cluster: TestCluster;

  before(async () => {
    cluster = await TestCluster.make({
      nodes: 3,
      quorum: ['provider: corosync_votequorum'],
      services: ['chorale/amf'],
    });
    await cluster.start(1).isWith(cluster, [1]);
  });
  after(() => cluster.close());

  it('needs --force while the applications are unknown, and warns that it cannot probe the other nodes', async () => {
    const file = join(cluster.directory, 'in.json');
    writeFileSync(
      file,
      JSON.stringify({ applications: { shop: { nodes: ['n1'], components: { one: { agent: DUMMY } } } } }),
    );
    expect((await cluster.command(1, 'amf', 'load', file)).stderr).to.match(/would stop are unknown.*--force/s);
    const { code, stderr } = await cluster.command(1, 'amf', 'load', file, '--force');
    expect(stderr).to.match(/Warning: new resources are not probed outside their nodes.*no quorum/);
    expect(code).to.equal(0);
  });
});
