import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { Lines } from './lines.js';
import { CHORALE, TestCluster, start } from './processes.js';

describe('cli: chorale amf', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  const directory = mkdtempSync(join(tmpdir(), 'chorale-amf-'));
  const file = join(directory, 'amf.json');
  const configuration = (nodes: string[]): string =>
    JSON.stringify({ applications: { shop: { nodes, components: { web: { command: 'sleep 1000' } } } } });
  const amf = (...words: string[]) => cluster.command(1, 'amf', ...words);

  before(async () => {
    cluster = await TestCluster.make({ nodes: 2, services: ['chorale/amf'] });
    await cluster.formed();
    writeFileSync(file, configuration(['n1', 'n2']));
  });
  after(async () => {
    await cluster.close();
    rmSync(directory, { recursive: true });
  });

  const shown = (pattern: RegExp): Promise<string> =>
    eventually(`${pattern} in the output of chorale amf`, async () => {
      const { stdout } = await amf();
      return pattern.test(stdout) && stdout;
    });

  it('says what to do where nothing is configured', async () => {
    expect((await amf()).stdout).to.match(/has no applications: .*chorale amf add.*chorale amf load FILE/);
  });

  it('loads what is kept up, and shows it', async () => {
    const plan = 'AMF gets its first configuration\n1 application will start: "chorale amf watch" shows the progress';
    expect((await amf('load', file, '--preview')).stdout.trim()).to.equal(plan);
    const { stdout } = await amf('load', file);
    expect(stdout.trim()).to.equal(plan);
    const text = await shown(/shop +fully assigned/);
    expect(text).to.match(/shop\/n1 +n1 +in service +active shop +web/);
    expect(text).to.match(/shop\/n2 +n2 +in service +standby shop +web/);
    const tree = JSON.parse((await amf('--json')).stdout) as { applications: { name: string }[] };
    expect(tree.applications[0]!.name).to.equal('safApp=shop');
  });

  it('has operations done, and says what happens meanwhile', async () => {
    const watch = start(CHORALE, ['-i', 'n2', 'amf', 'watch', '--json', '-n', '1'], cluster.env);
    const heard = new Lines(watch.stdout);
    const closed = new Promise((resolve) => watch.once('close', resolve));
    const { stdout, code } = await amf('lock', 'shop/n1');
    expect(code).to.equal(0);
    expect(stdout).to.match(/is quiesced for safSi=shop,safApp=shop/);
    expect(stdout.trim().split('\n').at(-1)).to.equal('safSu=n1,safSg=shop,safApp=shop is locked');
    // The watch reports only changes after its own start, which may be later than this one.
    await eventually('a change in the watch', async () => {
      if (heard.all.length > 0) return true;
      for (const operation of ['unlock', 'lock']) await amf(operation, 'shop/n1');
      return false;
    });
    await closed;
    expect(JSON.parse(heard.all[0]!)).to.have.keys('timeMs', 'severity', 'text');
    expect(heard.all[0]).to.match(/"severity": ?"(notice|info)"/);
    expect(JSON.parse((await amf('unlock', 'shop/n1', '--json')).stdout)).to.include({ done: true });
    await shown(/shop\/n1 +n1 +in service +standby shop/);
  });

  it('refuses what cannot be, and says why', async () => {
    expect((await amf('lock', 'nobody')).stderr).to.match(/there is no "nobody"; "chorale amf" shows all names/);
    expect((await amf('lock', 'shop')).stderr).to.match(/"shop" may be safApp=shop or .*give one of these/);
    expect((await amf('unlock-instantiation', 'web')).code).to.equal(1);
    writeFileSync(join(directory, 'bad.json'), '{ "applications": {\n "shop": { "colour": 1 } } }');
    for (const command of ['load', 'check']) {
      const { stderr, code } = await amf(command, join(directory, 'bad.json'));
      expect(code).to.equal(1);
      expect(stderr).to.match(/bad\.json:2: application has no setting "colour"/);
    }
  });

  it('checks a file without a daemon, and prints the schema', async () => {
    expect((await amf('check', file)).stdout).to.match(/is valid: 2 nodes, 1 application, 1 group, 2 units/);
    const schema = JSON.parse((await amf('schema')).stdout) as { properties: object };
    expect(schema.properties).to.include.keys('applications', 'nodes');
  });
});
