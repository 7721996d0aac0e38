// @minutes 2
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'chorale';
import { expect } from 'chai';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from '../coordination/satellite-daemon.js';
import { releasedDaemon } from '../released/builds.js';
import { commitOf, releasesFrom } from '../released/releases.js';
import { eventually } from '../support/wait.js';
import { ApiCluster, TICKETS } from './api-cluster.js';

const TAKE = 'POST /v1/services/tickets/take';
const RETENTION_MS = 60_000;

/** Outside of the checkout, each daemon gives the service its own SDK. */
function copyService({ cluster }: ApiCluster, nodes = [1, 2, 3]): void {
  const service = join(cluster.directory, 'tickets.mjs');
  copyFileSync(TICKETS, service);
  for (const file of nodes.map((node) => cluster.configFile(node)))
    writeFileSync(file, readFileSync(file, 'utf8').replace(TICKETS, service));
}

describe('idempotency keys beside release 0.4.0', function () {
  this.timeout(600_000);
  let api: ApiCluster;
  after(() => api.cluster.close());

  it('are refused or kept by the old node, and work once it is upgraded', async () => {
    api = await ApiCluster.make(3);
    const { cluster, send } = api;
    copyService(api);
    for (const node of [1, 2, 3])
      appendFileSync(cluster.configFile(node), `system {\nhttp_idempotency_timeout: ${RETENTION_MS}\n}\n`);
    const old = cluster.start(1, [], {}, releasedDaemon(commitOf('0.4.0')));
    await Promise.all([cluster.start(2), cluster.start(3)].map((daemon) => daemon.isWith(cluster, [1, 2, 3])));
    const keyedSet = () => api.persist('PUT /v1/map/shop/a', 1, { key: 'set' }, [2]);
    const take = (key: string, node = 2) => api.persist(TAKE, ['Ada'], { key }, [node]);
    const refusal = await keyedSet();
    expect([refusal.status, refusal.body.error.message]).to.match(/^501,.*after 0.4.0.*node 1/);
    expect((await send('PUT /v1/map/shop/a', 1, { node: 2 })).status).to.equal(200);

    // The node whose clients are alone in making calls takes over the handlers.
    const client = await connect({ path: socketIn(cluster, 1) });
    const runOnOldNode = async (): Promise<void> => {
      for (let i = 0; i < 40; i++) await client.call('tickets', 'echo', [i]);
    };
    const runOnNewNode = (key: string) =>
      eventually('a takeover', async () => (await take(key)).status === 200, 30_000);
    try {
      await runOnOldNode();
      expect((await take('first')).body.error.message).to.contain('after 0.4.0');
      await runOnNewNode('first');
      await runOnOldNode();
      // It reports the expired result as a timer without a handler.
      await eventually(
        'the expiry',
        () => old.log.all.some((line) => line.includes('idempotency key')),
        2 * RETENTION_MS,
      );
      await runOnNewNode('first');
      expect(await client.call('tickets', 'sold')).to.equal(2);
    } finally {
      await client.close();
    }

    old.child.kill('SIGTERM');
    await old.ended();
    await cluster.start(1).isWith(cluster, [1, 2, 3]);
    expect((await take('first', 1)).body).to.deep.equal({ result: 2 });
    expect((await keyedSet()).status).to.equal(200);
    expect(cluster.daemons.flatMap(({ log }) => log.all).join('\n')).not.to.match(/diverge/);
  });
});

describe('an idempotency key in quotes, from release 0.5.0', function () {
  this.timeout(600_000);
  let api: ApiCluster;
  after(() => api.cluster.close());

  it('takes effect once on old and new nodes, and after the upgrade', async () => {
    const released = releasedDaemon(releasesFrom('0.5.0')[1]!.commit);
    api = await ApiCluster.make(3);
    const { cluster } = api;
    copyService(api);
    const old = cluster.start(1, [], {}, released);
    await Promise.all([cluster.start(2), cluster.start(3)].map((daemon) => daemon.isWith(cluster, [1, 2, 3])));
    const send = async (key: string, node: number): Promise<unknown[]> => [
      (await api.persist('PUT /v1/map/shop/a', 1, { key }, [node])).body,
      (await api.persist(TAKE, ['Ada'], { key }, [node])).body,
    ];
    const first = [await send('"old"', 1), await send('"new"', 2)];
    expect(first.map(([, ticket]) => ticket)).to.deep.equal([{ result: 1 }, { result: 2 }]);
    expect([await send('"old"', 2), await send('"new"', 1)]).to.deep.equal(first);

    old.child.kill('SIGTERM');
    await old.ended();
    await cluster.start(1).isWith(cluster, [1, 2, 3]);
    expect([await send('"old"', 1), await send('"new"', 3)]).to.deep.equal(first);
  });
});

describe('an idempotency key in quotes, on a satellite whose parent runs 0.5.0', function () {
  this.timeout(600_000);
  let api: ApiCluster;
  after(() => api.cluster.close());

  it('takes effect once', async () => {
    api = await ApiCluster.make(1);
    const { cluster } = api;
    copyService(api, [1]);
    await configureSatellite(cluster, [1]);
    await api.addSections(SATELLITE, join(cluster.directory, 'satellite.conf'));
    await cluster.start(1, [], {}, releasedDaemon(releasesFrom('0.5.0')[1]!.commit)).synchronized();
    await startSatellite(cluster);
    for (const line of ['PUT /v1/map/shop/a', TAKE]) {
      const send = async (key: string, node: number) => (await api.persist(line, ['Ada'], { key }, [node])).body;
      const first = [await send('"old"', 1), await send('"new"', SATELLITE)];
      expect([await send('"old"', SATELLITE), await send('"new"', SATELLITE)]).to.deep.equal(first);
      expect(await send('new', 1)).to.deep.equal(first[1]);
      expect(JSON.stringify((await api.send(line, ['Ada'], { key: '"new"' })).body)).to.include('without the quotes');
    }
  });
});
