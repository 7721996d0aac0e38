// @slow
// @needs /usr/lib/ocf/resource.d/heartbeat/Dummy
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from './processes.js';

const DUMMY = 'ocf:heartbeat:Dummy';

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
    const wrong = await amf('add', 'shop', DUMMY, 'colour=red');
    expect(wrong.stderr).to.match(/n1: ocf:heartbeat:Dummy has no parameter "colour"/);
    const { stdout, stderr } = await amf('add', 'shop', DUMMY, `state=${path('a')}`, 'fake=x,password=hunter2');
    expect(stdout).to.include('shop runs on n1.');
    expect(stderr).to.include('no fencing').and.not.include('not stored');
    expect(existsSync(path('a'))).to.equal(true);
  });

  it('exports a file without passwords, which loads without a change', async () => {
    writeFileSync(path('out.json'), (await amf('export')).stdout);
    expect(readFileSync(path('out.json'), 'utf8'))
      .to.include('password=***')
      .and.not.include('hunter2');
    expect((await amf('load', path('out.json'))).stdout.trim()).to.equal('nothing changes');
  });

  it('changes a parameter, and removes the application', async () => {
    expect((await amf('set', 'shop', `state=${path('b')}`)).code).to.equal(0);
    expect([path('a'), path('b')].map(existsSync)).to.deep.equal([false, true]);
    expect((await amf('remove', 'shop')).code).to.equal(0);
    expect(existsSync(path('b'))).to.equal(false);
  });
});
