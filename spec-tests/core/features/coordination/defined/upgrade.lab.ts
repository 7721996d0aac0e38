import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { TestCluster } from '../../../cli/processes.js';
import { socketIn } from '../satellite-daemon.js';
import { range } from '../../../../support/effort.js';
import { eventually } from '../../../../support/wait.js';
import counter from './counter.js';

const NODES = [1, 2, 3];
const BUILT = new URL('../../../../../dist/spec-tests/core/features/coordination/defined/counter.js', import.meta.url);

describe('a defined service on three daemons', () => {
  let cluster: TestCluster;
  const clients: Cluster[] = [];
  before(async () => (cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] })));
  after(() => Promise.all(clients.map((client) => client.close())).then(() => cluster.close()));

  /** No package "chorale" is installed in or above that directory. */
  function install(node: number, version: number): void {
    const code = readFileSync(BUILT, 'utf8').replace('default counter(1)', `default counter(${version})`);
    // A rejection that nothing awaits must not end the daemon that migrates.
    const careless = code.replace('migrate: ({ state }) =>', "$& Promise.reject(new Error('not awaited')) &&");
    expect(careless).not.to.equal(code);
    writeFileSync(join(cluster.directory, `counter-${node}.mjs`), careless);
  }

  it('is upgraded node by node under load, with a kill in between, and loses and repeats no call', async () => {
    for (const node of NODES) {
      install(node, 1);
      cluster.configure(node, ['token: 10000']);
      writeFileSync(cluster.configFile(node), `service {\nname: ./counter-${node}.mjs\n}\n`, { flag: 'a' });
    }
    const daemons = await cluster.formed();
    for (const node of NODES) clients.push(await connect({ path: socketIn(cluster, node), timeoutMs: 120_000 }));
    const results: { value: number; version: number; node: number }[] = [];
    let isRunning = true;
    const load = Promise.all(
      [...clients, ...clients].map(async (client) => {
        while (isRunning) results.push({ ...(await client.service(counter).add()), node: client.nodeId });
      }),
    );
    const allServe = (version: number, from = results.length): Promise<unknown> => {
      const serves = (node: number) => results.slice(from).some((one) => one.node === node && one.version === version);
      return Promise.race([load, eventually(`version ${version} on all nodes`, () => NODES.every(serves))]);
    };
    for (const node of NODES) {
      await allServe(1);
      install(node, 2);
      if (node === 2) {
        await daemons[1]!.kill();
        await cluster.start(2).synchronized();
      } else
        expect(await cluster.command(node, 'plugin', 'restart', 'counter', '--fresh')).to.include({
          stderr: '',
          code: 0,
        });
    }
    await allServe(2);
    isRunning = false;
    await load;
    results.sort((a, b) => a.value - b.value);
    expect(results.map(({ value }) => value)).to.deep.equal(range(1, results.length));
    expect(results.map(({ version }) => version).join('')).to.match(/^1+2+$/);
    for (const client of clients) expect(await client.service(counter).count()).to.equal(results.length);
  });
});
