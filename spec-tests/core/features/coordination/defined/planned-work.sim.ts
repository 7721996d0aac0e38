import { expect } from 'chai';
import { connect } from '../../../../../core/features/coordination/client/index.js';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import type { Departure } from '../../../../../core/host/contract/departure.js';
import { Fn } from '../../../../../core/replication/durable/wire.js';
import { SimulatedCluster } from '../../../../../core/sdk/testing/cluster.js';
import { JournalCluster } from '../../../replication/durable/journal-cluster.js';
import { counter } from './counter.js';

describe('planned work on a defined service', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());
  const engine = (node: number) => cluster.node(node).host.service('counter')!.engine as DefinedEngine;

  async function start(...nodes: number[]): Promise<void> {
    cluster.start(...nodes);
    await cluster.formed(...nodes);
  }

  async function stop(node: number): Promise<void> {
    await cluster.settled(cluster.node(node).host.prepareStop());
    await cluster.leave(node);
  }

  for (const rule of ['two_node', 'auto_tie_breaker']) {
    it(`migrates only when all listed nodes have the version, with ${rule}`, async () => {
      cluster = new JournalCluster({ nodes: [1, 2], quorum: { [rule]: 1 }, plugin: () => counter(1) });
      await start(1, 2);
      cluster.node(1).host.restart('counter', counter(2));
      await cluster.run(500);
      await stop(2);
      await cluster.formed(1);
      await cluster.run(500);
      expect([engine(1).mayExecute, engine(1).current.header.version]).to.deep.equal([true, 1]);
      await start(1, 2);
      cluster.node(2).host.restart('counter', counter(2));
      await cluster.until(() => engine(1).current.header.version === 2, 'the migration');
    });
  }

  it('objects to the departure of the last node with the needed code, and during a migration', async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: (node) => [counter(node === 3 ? 1 : 2)] });
    await start(1, 2, 3);
    await cluster.run(500);
    const answer = (kind: Departure['kind'], node: number) => engine(1).checkDeparture({ kind, nodes: [node] });
    expect([answer('stop', 2), answer('removal', 3)]).to.deep.equal([{}, {}]);
    expect(answer('stop', 3).isPermanent).to.equal(true);
    expect(answer('stop', 3).obstacle).to.match(/needs version 1.*install version 2 on node 3/);
    const during: unknown[] = [];
    for (const node of [1, 2, 3]) {
      const ran = (): unknown => during.push(engine(node).checkDeparture({ kind: 'stop', nodes: [2] }).obstacle);
      engine(node).observer = { run: (handle) => (ran(), handle()), applied: () => undefined };
    }
    cluster.node(3).host.restart('counter', counter(2));
    await cluster.until(() => engine(1).current.header.version === 2, 'the migration');
    expect(during).to.include('the state is being migrated to version 2');
    expect(answer('stop', 3)).to.deep.equal({});
  });

  it('delays no client of the other nodes while the executor stops, returns and catches up', async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [counter(1)] });
    await start(1, 2, 3);
    const client = await cluster.settled(connect(cluster.program(2)));
    const lock = await cluster.settled(client.lock('a'));
    await cluster.settled(client.queue('q').add(1));
    const job = (await cluster.settled(client.queue('q').take().next())).value!;
    const { add } = client.service(counter(1));
    let [slowestMs, isRunning] = [0, true];
    const calls = (async () => {
      for (let value = 1; isRunning; value++) {
        const began = cluster.now;
        expect(await add()).to.include({ value });
        await client.map.set('k', 1, { ttlMs: 100 });
        for await (const entry of client.map.watch('k')) if (entry.value === undefined) break;
        slowestMs = Math.max(slowestMs, cluster.now - began);
      }
    })();
    await cluster.run(300);
    await stop(1);
    await cluster.run(500);
    cluster.start(1);
    // Its catch-up never ends.
    for (const name of ['counter', 'coordination']) {
      const service = cluster.node(1).host.service(name)!;
      const deliver = service.deliver.bind(service);
      service.deliver = (fn, ...rest) => (fn === Fn.PART ? undefined : deliver(fn, ...rest));
    }
    await cluster.run(3000);
    isRunning = false;
    await cluster.settled(calls);
    expect(engine(1)['availability'].text).to.include('catching up');
    expect(slowestMs).to.be.below(700);
    expect([lock.signal.aborted, job.signal.aborted]).to.deep.equal([false, false]);
  });
});
