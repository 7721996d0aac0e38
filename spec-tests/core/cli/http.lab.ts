import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../core/platform/free-port.js';
import type { ClusterSnapshot } from '../../../core/daemon/monitoring/http/queries.js';
import { eventually } from '../../support/wait.js';
import { CHORALED, TestCluster, run } from './processes.js';

const TOKEN = 'correct-horse-battery-staple';

interface AmfApplication {
  readonly groups: readonly { readonly units: readonly { readonly name: string; readonly admin: string }[] }[];
}

describe('cli: system.http', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  let place: string;
  let system: string[];

  const ask = (path: string, options: RequestInit = {}): Promise<Response> =>
    fetch(`http://${place}${path}`, { headers: { authorization: `Bearer ${TOKEN}` }, ...options });

  before(async () => {
    place = `127.0.0.1:${await freePort(['127.0.0.1'])}`;
    // Relative paths are those of where the daemon is started.
    system = ['sched_rr: no', `http: ${place}`];
    cluster = await TestCluster.make({ system, services: ['chorale/amf', 'chorale/lck'] });
    const token = join(cluster.directory, 'token');
    system.push(
      `state_dir: ${cluster.stateDirectory(1)}`,
      `http_token_file: ${token}`,
      `http_admin_token_file: ${token}-admin`,
    );
    writeFileSync(`${token}-admin`, TOKEN);
    cluster.configure(1);
  });

  after(() => cluster.close());

  it('is refused where the token is missing, by the check', async () => {
    const { code, stderr } = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
    expect(code).to.equal(8);
    expect(stderr).to.match(/system\.http_token_file: ENOENT.*: create the file and make it readable for the daemon/);
  });

  it('is open to other machines with a token, and a warning where it is not encrypted', async () => {
    writeFileSync(join(cluster.directory, 'token'), `${TOKEN}-reader`);
    const at = system.indexOf(`http: ${place}`);
    system[at] = 'http: 0.0.0.0:9165';
    cluster.configure(1);
    const { code, stdout } = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
    system[at] = `http: ${place}`;
    cluster.configure(1);
    expect(code, stdout).to.equal(0);
    expect(stdout).to.contain('warning: system.http: the token is sent unencrypted');
  });

  it('serves what a running daemon knows, and has AMF do what is asked for', async () => {
    const configuration = join(cluster.directory, 'amf.json');
    const shop = { nodes: ['n1'], components: { web: { command: 'sleep 1000' } } };
    writeFileSync(configuration, JSON.stringify({ applications: { shop } }));
    const [daemon] = await cluster.formed();
    await daemon!.log.find(/HTTP is served at 127\.0\.0\.1/);
    // The services read their files and disks after the first synchronization.
    const ready = 'ready: on a ring, synchronized, quorate\n';
    await eventually('readiness', async () => (await (await ask('/readyz')).text()) === ready);
    expect(await (await ask('/metrics')).text()).to.match(/^chorale_node_state{state="operational"} 1$/m);

    expect((await cluster.command(1, 'amf', 'load', configuration)).code).to.equal(0);
    const name = 'safSu=n1,safSg=shop,safApp=shop';
    const post = (operation: string): Promise<Response> =>
      ask('/amf', { method: 'POST', body: JSON.stringify({ operation, name }) });
    const wrong = await post('EXPLODE');
    expect([wrong.status, await wrong.text()]).to.deep.equal([
      409,
      '"EXPLODE" is not an operation: give UNLOCK, LOCK, LOCK_INSTANTIATION, UNLOCK_INSTANTIATION, SHUTDOWN, RESTART, SI_SWAP, SG_ADJUST, REPAIRED\n',
    ]);
    const lock = await post('LOCK');
    expect(lock.status, await lock.text()).to.equal(202);
    await daemon!.log.find(/AMF: LOCK of safSu=n1,safSg=shop,safApp=shop was requested over HTTP by 127\.0\.0\.1/);
    const { stdout } = await cluster.command(1, 'amf', '--json');
    const { applications } = JSON.parse(stdout) as { applications: readonly AmfApplication[] };
    expect(applications[0]!.groups[0]!.units[0]).to.include({ name, admin: 'LOCKED' });
    const picture = (await (await ask('/cluster.json')).json()) as ClusterSnapshot;
    expect(picture.history).to.have.length.above(0);
    expect(picture).to.include.keys('amf', 'locks', 'warnings');
    expect(picture.plainMembers).to.deep.equal([]);
  });

  it('ends with the daemon', async () => {
    const [daemon] = cluster.daemons;
    daemon!.child.kill('SIGTERM');
    expect(await daemon!.ended()).to.equal(0);
    expect(await ask('/healthz').catch(() => 'refused')).to.equal('refused');
  });
});
