// @minutes 1
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { releasedDaemon } from '../released/builds.js';
import { RELEASES } from '../released/releases.js';
import { eventually } from '../support/wait.js';
import { ApiCluster, TICKETS } from './api-cluster.js';

const NODES = [1, 2, 3];
const BUDGETS = 'budget {\nmap: 64 KiB\nservices {\ntickets: 64 KiB\n}\n}\n';

describe('budgets on real daemons', function () {
  this.timeout(600_000);
  let api: ApiCluster;
  after(() => api.cluster.close());

  it('apply when the last node of 0.5.0 is upgraded, and follow a reload', async () => {
    api = await ApiCluster.make(3);
    const { cluster } = api;
    const edit = (from: string, to: string): void => {
      for (const file of NODES.map((node) => cluster.configFile(node)))
        writeFileSync(file, readFileSync(file, 'utf8').replaceAll(from, to));
    };
    // Outside of the checkout, each daemon gives the service its own SDK.
    const service = join(cluster.directory, 'tickets.mjs');
    copyFileSync(TICKETS, service);
    edit(TICKETS, service);
    for (const node of NODES) appendFileSync(cluster.configFile(node), BUDGETS);
    const old = cluster.start(
      1,
      [],
      {},
      releasedDaemon(RELEASES.findLast(({ version }) => version === '0.5.0')!.commit),
    );
    await Promise.all([cluster.start(2), cluster.start(3)].map((daemon) => daemon.isWith(cluster, NODES)));
    const send = (line: string, body: unknown, key: string, node = 2) => api.persist(line, body, { key }, [node]);
    const grow = async (kib: number, node = 2): Promise<string> => {
      const value = 'x'.repeat(1024 * kib);
      const map = await send('PUT /v1/map/shop/a', value, `${kib}`, node);
      return `${map.status} ${(await send('POST /v1/services/tickets/take', [value], `${kib}`, node)).status}`;
    };
    const sold = async (): Promise<number> => (await send('POST /v1/services/tickets/sold', [], 'read')).body.result;
    expect([await grow(70), await grow(70, 1), await sold()]).to.deep.equal(['200 200', '200 200', 1]);

    old.child.kill('SIGTERM');
    await old.ended();
    expect((await send('PUT /v1/map/shop/b', 1, 'absent')).status).to.equal(200);
    await cluster.start(1).isWith(cluster, NODES);
    expect([await grow(70, 1), await grow(80, 1)]).to.deep.equal(['200 200', '507 507']);
    const { stdout } = await cluster.command(1, 'status');
    expect(stdout)
      .to.match(/the map uses 11\d % of its budget of 64 KiB/)
      .and.match(/service tickets uses 11\d %/);

    edit('64 KiB', '1M');
    expect((await cluster.command(1, 'cfg', 'reload')).code).to.equal(0);
    await eventually('the new budgets', async () => (await grow(80)) === '200 200', 60_000);
    expect(await sold()).to.equal(2);
    const metrics = await (await fetch(`${api.url(2)}/metrics`)).text();
    expect(metrics.match(/^chorale_\w+_budget_bytes\S+ 1048576$/gm)).to.have.length(2);
    expect(cluster.daemons.flatMap(({ log }) => log.all).join('\n')).not.to.match(/diverge/);
  });
});
