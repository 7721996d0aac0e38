import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { openCmap } from '../../../core/services/cmap/client/index.js';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { B_01_01, SA_TIME_END } from '../../../core/client/library.js';
import { LckLibrary, ResourceOpenFlags } from '../../../plugins/lck/client.js';
import { TestCluster } from './processes.js';

describe('a name that is not ASCII', () => {
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  it('looks the same in the status, the groups, the map, the dump and the log', async () => {
    cluster = await TestCluster.make({ nodes: 1 });
    const file = cluster.configFile(1);
    writeFileSync(file, `${readFileSync(file, 'utf8')}\nservice {\nname: chorale/lck\n}\n`);
    const daemon = cluster.start(1);
    await daemon.synchronized();
    const where = { path: cluster.pidFile(1).replace(/pid$/, 'sock') };
    const name = Buffer.concat([Buffer.from('Größe\u202e'), Buffer.of(0xff)]);
    const shown = String.raw`Größe\xe2\x80\xae\xff`;
    await using cpg = await openCpg(where);
    await cpg.join(name);
    await using lck = await new LckLibrary(where).initialize({}, B_01_01);
    await lck.resourceOpen(name, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
    await using cmap = await openCmap(where);
    await cmap.set('test.name', 'string', 'Größe\u202e');

    const output = async (...words: string[]): Promise<string> => (await cluster.command(1, ...words)).stdout;
    const [status, groups, keys, dump] = await Promise.all(
      ['status --all', 'cpg groups', 'cmap list test.', 'dump'].map((line) => output(...line.split(' '))),
    );
    for (const text of [status, groups]) expect(text).to.contain(shown);
    expect(keys).to.contain(String.raw`Größe\xe2\x80\xae`);
    expect((JSON.parse(dump!) as { services: { lck: object } }).services.lck).to.have.keys(shown);
    daemon.child.kill('SIGUSR2');
    await daemon.log.find(/State of service lck.*Größe/);
    expect(dump! + daemon.log.text).to.not.contain('\u202e');
    await cmap.set('a key', 'u8', 1).then(
      () => expect.fail('it was set'),
      ({ message }: Error) => expect(message).to.contain('a key has 3 to 255 of the characters'),
    );
  });
});
