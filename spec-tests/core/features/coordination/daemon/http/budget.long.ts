import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { eventually } from '../../../../../support/wait.js';
import { ApiCluster } from './api-cluster.js';

const NODES = [1, 2, 3];
const BUDGETS = 'budget {\nmap: 64 KiB\nservices {\ntickets: 64 KiB\n}\n}\n';

describe('budgets on real daemons', function () {
  this.timeout(600_000);
  let api: ApiCluster;
  after(() => api.cluster.close());

  it('apply, and follow a reload', async () => {
    api = await ApiCluster.make(3);
    const { cluster } = api;
    const edit = (from: string, to: string): void => {
      for (const file of NODES.map((node) => cluster.configFile(node)))
        writeFileSync(file, readFileSync(file, 'utf8').replaceAll(from, to));
    };
    for (const node of NODES) appendFileSync(cluster.configFile(node), BUDGETS);
    await Promise.all(NODES.map((node) => cluster.start(node).isWith(cluster, NODES)));
    const send = (line: string, body: unknown, key: string, node = 2) => api.persist(line, body, { key }, [node]);
    const grow = async (kib: number, node = 2): Promise<string> => {
      const value = 'x'.repeat(1024 * kib);
      const map = await send('PUT /v1/map/shop/a', value, `${kib}`, node);
      return `${map.status} ${(await send('POST /v1/services/tickets/take', [value], `${kib}`, node)).status}`;
    };
    const sold = async (): Promise<number> => (await send('POST /v1/services/tickets/sold', [], 'read')).body.result;
    expect([await grow(55), await grow(55, 1), await sold()]).to.deep.equal(['200 200', '200 200', 1]);
    expect(await grow(80, 1)).to.equal('507 507');
    const { stdout } = await cluster.command(1, 'status');
    expect(stdout)
      .to.match(/the map uses 8\d % of its budget of 64 KiB/)
      .and.match(/service tickets uses 8\d %/);

    edit('64 KiB', '1M');
    expect((await cluster.command(1, 'cfg', 'reload')).code).to.equal(0);
    await eventually('the new budgets', async () => (await grow(80)) === '200 200', 60_000);
    expect(await sold()).to.equal(2);
    const metrics = await (await fetch(`${api.url(2)}/metrics`)).text();
    expect(metrics.match(/^chorale_\w+_budget_bytes\S+ 1048576$/gm)).to.have.length(2);
    expect(cluster.daemons.flatMap(({ log }) => log.all).join('\n')).not.to.match(/diverge/);
  });
});
