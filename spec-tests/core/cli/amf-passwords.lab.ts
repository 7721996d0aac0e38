import { appendFileSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { CHORALE, TestCluster, run } from './processes.js';

const KEY = 'ring-key-'.repeat(16);
const SECTIONS = `service {
  name: chorale/amf
  password: of-the-service
}
amf {
  application {
    name: shop
    nodes: n1
    component {
      name: web
      command: sleep 1000
      environment: PGPASSWORD=of-the-application
    }
  }
}
`;

describe('AMF and the passwords in corosync.conf', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  const output = async (...words: string[]): Promise<string> => (await cluster.command(1, ...words)).stdout;

  before(async () => {
    const system: string[] = [];
    cluster = await TestCluster.make({ system });
    system.push(`state_dir: ${cluster.stateDirectory(1)}`, 'sched_rr: no', 'rehearsal: no');
    system.push(`flight_recorder: ${join(cluster.directory, 'flight')}`);
    cluster.configure(1, [`key: ${KEY}`]);
    appendFileSync(cluster.configFile(1), SECTIONS);
    await cluster.formed();
    await eventually('the application', async () => /active shop/.test(await output('amf')));
  });
  after(() => cluster.close());

  it('masks those of its section in cmap', async () => {
    const keys = await output('cmap', 'list');
    expect(keys).to.include('PGPASSWORD=***').and.not.include('of-the-application');
  });

  it('warns that a flight recording has those of its applications', async () => {
    expect(await output('status')).to.match(/flight recording has the passwords of .*shop/);
  });

  it("keeps the file's other secrets out of a recording, which still replays", async () => {
    const [daemon] = cluster.daemons;
    daemon!.child.kill('SIGTERM');
    await daemon!.ended();
    const files = readdirSync(cluster.directory).filter((name) => name.startsWith('flight'));
    const recorded = files.map((name) => readFileSync(join(cluster.directory, name), 'latin1')).join();
    const found = ['sleep 1000', KEY, 'of-the-service'].filter((text) => recorded.includes(text));
    expect(found).to.deep.equal(['sleep 1000']);
    const { code, stdout, stderr } = await run(
      CHORALE,
      ['replay', '--plugins', join(cluster.directory, 'flight')],
      cluster.env,
    );
    expect(code, stdout + stderr).to.equal(0);
  });
});
