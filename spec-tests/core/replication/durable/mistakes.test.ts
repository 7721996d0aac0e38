import { expect } from 'chai';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { MapPart } from '../../../../core/features/coordination/engine/map/part.js';
import { repairState, skipEntry } from '../../../../core/daemon/durable-repair.js';
import { currentIndices } from '../../../../core/daemon/durable-state.js';
import { durableMetrics } from '../../../../core/daemon/monitoring/http/plugin-answers.js';
import type { PartHost } from '../../../../core/replication/sessions/part.js';
import { definePlugin, jsonCodec } from '../../../../core/sdk/index.js';
import { SessionClient, SessionEngine, change } from '../../../../core/sdk/sessions.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { aborted, failure, scenario } from '../../features/coordination/scenario.js';
import type { QuorumKeys } from './journal-cluster.js';
import { COMPARED_MS, POISON, Quota, QuotaCluster, tolerateMistakes, type Release } from './quota.js';

const ALWAYS_COMPACTS = { snapshotAfterBytes: 1, retainedBytes: 0 };

describe('a durable plugin with a mistake', () => {
  let cluster: QuotaCluster;
  afterEach(() => cluster.close());

  async function start(nodes: number[], quorum: QuorumKeys = {}, release: Release = {}): Promise<void> {
    cluster = new QuotaCluster({ nodes, quorum }, release);
    await cluster.together(...nodes);
    await cluster.ask(1, Quota.take, 50);
  }

  async function differ(node: number): Promise<void> {
    cluster.corrupt(node);
    await cluster.ask(node, Quota.take, 0);
    await cluster.run(COMPARED_MS);
  }

  async function allServe(nodes: number[], used: number): Promise<void> {
    await cluster.run(COMPARED_MS);
    for (const node of nodes)
      expect([await cluster.ask(node, Quota.take, 0), cluster.warnings(node)]).to.deep.equal([used, '']);
  }

  it('refuses an invalid request before it is logged', async () => {
    await start([1]);
    const { applied } = cluster.durability(1);
    expect(await cluster.ask(1, Quota.take, -1)).to.match(/INVALID_PARAM.*the amount is negative/);
    expect(cluster.durability(1).applied).to.equal(applied);
  });

  it('refuses a new operation that was requested during an election, and can be rolled back', async () => {
    await start([1, 2, 3]);
    cluster.crash(1);
    cluster.disk(2).trouble = cluster.disk(3).trouble = 'hangs';
    cluster.installed.set(1, { hasRefund: true });
    cluster.start(1);
    await cluster.run(1500);
    expect(cluster.durability(1).status.state).to.equal('recovering');
    const refund = cluster
      .client(1)
      .call(Quota.refund, 1)
      .catch((error: Error) => error.message);
    await cluster.run(10);
    cluster.disk(2).trouble = cluster.disk(3).trouble = undefined;
    expect(await cluster.settled(refund)).to.include('missing on nodes 2, 3');
    await cluster.upgrade(1, {});
    expect(await cluster.ask(1, Quota.used)).to.equal(50);
  });

  for (const quorum of [{}, { two_node: 1 }, { auto_tie_breaker: 1 }]) {
    it(`stops two nodes that differ until one is repaired, with ${JSON.stringify(quorum)}`, async () => {
      await start([1, 2], quorum);
      expect(await cluster.repair(1)).to.include('has not diverged');
      await differ(1);
      for (const node of [1, 2]) {
        expect(cluster.warnings(node)).to.match(/^[^\n]*node 1 and node 2 have different states[^\n]*--from NODE$/);
        for (const operation of [Quota.take, Quota.used, Quota.usedStale])
          expect(await cluster.ask(node, operation, 1)).to.match(/TRY_AGAIN.*plugin repair journal --from NODE/);
      }
      expect(await cluster.repair(2, { keep: true })).to.include('--from 2');
      expect(await cluster.repair(1, { from: 2 })).to.equal(undefined);
      await allServe([1, 2], 50);
    });
  }

  it('keeps refusing after its rival has left and after a restart, until its state is kept', async () => {
    await start([1, 2], { two_node: 1, wait_for_all: 0 }, { logLimits: ALWAYS_COMPACTS });
    await differ(2);
    cluster.crash(2);
    await cluster.together(1);
    // Without a proof, node 1 could not restart alone.
    cluster.node(1).authority.acknowledge(2);
    await cluster.run(COMPARED_MS);
    expect(await cluster.ask(1, Quota.take, 1)).to.include('run on node 1: chorale plugin repair journal --keep');
    await cluster.upgrade(1, {});
    expect(await cluster.ask(1, Quota.usedStale)).to.include('--keep');
    expect(await cluster.repair(1, { keep: true })).to.equal(undefined);
    await allServe([1], 50);
  });

  it('does not count a copy of a snapshot as a vote', async () => {
    await start([1, 2, 3], {}, { logLimits: ALWAYS_COMPACTS });
    cluster.crash(3);
    await cluster.together(1, 2);
    for (let count = 0; count < 20; count++) await cluster.ask(1, Quota.take, 1);
    await differ(1);
    await cluster.together(1, 2, 3);
    expect(await cluster.ask(3, Quota.take, 1)).to.include('has diverged');
    await cluster.run(COMPARED_MS);
    for (const node of [1, 2, 3]) expect(await cluster.ask(node, Quota.take, 1)).to.include('--from NODE');
    for (const node of [1, 3]) expect(await cluster.repair(node, { from: 2 })).to.equal(undefined);
    await allServe([1, 2, 3], 70);
  });

  it('lets the operator choose among three states', async () => {
    await start([1, 2, 3]);
    for (const node of [1, 2]) cluster.corrupt(node, node);
    await cluster.run(COMPARED_MS);
    expect(await cluster.repair(1)).to.include('one of nodes 2, 3 with --from');
    for (const node of [1, 2]) {
      expect(await cluster.repair(node, { from: 3 })).to.equal(undefined);
    }
    await allServe([1, 2, 3], 50);
  });

  it('counts the disk of a stopped node, and takes no snapshot from it', async () => {
    await start([1, 2, 3], {}, { logLimits: ALWAYS_COMPACTS });
    cluster.corrupt(1);
    await cluster.run(COMPARED_MS);
    cluster.crash(3);
    await cluster.together(1, 2);
    expect(await cluster.ask(2, Quota.take, 1)).to.equal(51);
    expect(cluster.warnings(2)).to.include('has diverged on node 1');
    cluster.disk(3).clear();
    await cluster.together(1, 2, 3);
    expect(await cluster.ask(3, Quota.used)).to.equal(51);
  });

  it('stops a single node whose new code changes history, until the operator accepts that', async () => {
    await start([1]);
    await cluster.upgrade(1, { factor: 2 });
    expect(await cluster.ask(1, Quota.used)).to.include('a replay of the log');
    expect(await cluster.repair(1)).to.include('no other node serves it');
    expect(await cluster.repair(1, { keep: true })).to.equal(undefined);
    await cluster.upgrade(1, { factor: 2 });
    expect(await cluster.ask(1, Quota.used)).to.equal(100);
  });

  it('warns of a replay that changes the state but no reply', async () => {
    await start([1], {}, { isSilent: true });
    await cluster.upgrade(1, { version: '2.0.0', generation: 1, factor: 2 });
    expect(cluster.warnings(1)).to.include('may have diverged, since a replay of the log by version 2.0.0');
  });

  it('names a failed entry, and skips only that one', async () => {
    await start([1]);
    expect(() => cluster.skip(1, 2)).to.throw('no entry has failed');
    await cluster.ask(1, Quota.take, POISON);
    expect(cluster.hosted(1).failure).to.match(/^revision 3, operation 0 of client 1\.\S+ on node 1: a mistake$/);
    expect(cluster.hosted(1).remedy).to.include('chorale plugin skip journal 3');
    expect(() => cluster.skip(1, 2)).to.throw('the entry that has failed is revision 3');
    cluster.skip(1);
    await cluster.run(COMPARED_MS);
    await cluster.upgrade(1, { isCorrected: true });
    expect(await cluster.ask(1, Quota.used)).to.equal(50);
  });

  it('does not skip an entry that other nodes have applied, but takes their state', async () => {
    await start([1, 2, 3], {}, { isCorrected: true });
    await cluster.upgrade(3, { isCorrected: false });
    await cluster.ask(1, Quota.take, POISON);
    await cluster.run(1000);
    expect(() => cluster.skip(3)).to.throw('it has taken effect on nodes 1, 2');
    expect(await cluster.repair(3)).to.equal(undefined);
    await cluster.upgrade(3, { isCorrected: false });
    expect(await cluster.ask(3, Quota.used)).to.equal(POISON + 50);
  });
});

describe('a plugin with sessions and a mistake', () => {
  const service = { id: 58, name: 'sum' };
  const number = jsonCodec<number>();
  const [ADD, RESET] = [change(8, number, number), change(9, number, number)];
  const part = (host: PartHost<{ sum: number }>) => {
    host.serveChange(ADD, (amount) => {
      host.state.sum += amount;
      if (amount === POISON) throw new TypeError('a mistake');
      return host.state.sum;
    });
    if (host.nodeId === 1) host.serveChange(RESET, (sum) => (host.state.sum = sum));
    return {
      id: 1,
      stage: () => ({ sum: 0 }),
      snapshot: ({ sum }: { sum: number }) => [number.encode(sum)],
      load: (stage: { sum: number }, record: Uint8Array) => void (stage.sum = number.decode(record)),
    };
  };
  const plugin = definePlugin({
    name: 'sum',
    version: '1.0.0',
    sdk: 1,
    service,
    create: (context) => new SessionEngine(context, service, [part]),
  });
  let cluster: SimulatedCluster;
  beforeEach(() => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [plugin] });
    tolerateMistakes(cluster);
    cluster.start();
    return cluster.formed(1, 2, 3);
  });
  afterEach(() => cluster.close());

  async function open(node: number): Promise<SessionClient> {
    const client = new SessionClient(service.name, cluster.program(node));
    await cluster.settled(client.open());
    return client;
  }

  it('refuses a change that some node lacks, on old and new nodes', async () => {
    const [one, two] = [await open(1), await open(2)];
    expect(await cluster.settled(failure(one.call(RESET, 7)))).to.match(/^NOT_SUPPORTED.*operation 9 .* nodes 2, 3/);
    expect(await cluster.settled(failure(two.call(RESET, 7)))).to.match(/^NOT_SUPPORTED.*operation 9.* node 2/);
    expect(await cluster.settled(one.call(ADD, 1))).to.equal(1);
  });

  it('skips one change of a batch, and lets the map be backed up meanwhile', async () => {
    const client = await open(1);
    const calls = Promise.all([client.call(ADD, 1), failure(client.call(ADD, POISON)), client.call(ADD, 2)]);
    await cluster.run(1000);
    const { host } = cluster.node(2);
    const { services, missing } = await cluster.settled(currentIndices(host, 60_000));
    expect(services.map((saved) => saved.service)).to.deep.equal(['coordination']);
    const [, revision] = /revision (\d+), operation 8 of a client .* on node 1: a mistake/.exec(missing[0]!.reason)!;
    skipEntry(host, service.name, Number(revision));
    expect((await cluster.settled(calls)).join()).to.match(/^1,SKIPPED: .*,3$/);
  });
});

describe('the map on a node that has diverged', () => {
  scenario(
    'stops, gives up its locks, and serves again after a repair',
    async ({ cluster, one, client, sleep, part }) => {
      const { host } = cluster.node(3);
      const diverged = () =>
        durableMetrics(host.services)
          .find(({ name }) => name.endsWith('_diverged'))!
          .samples.flat()[1];
      const three = await client(3);
      const lock = await three.lock('job');
      await one.map.set('color', 'red');
      await sleep(COMPARED_MS);
      expect(diverged()).to.equal(0);
      cluster.copyChecks.isMuted = true;
      part(MapPart).host.state.put(new Entry('color', new Uint8Array(0), 0));
      await one.map.set('size', 1);
      await aborted(lock.signal);
      await one.lock('job');
      expect(diverged()).to.equal(1);
      expect(await failure(three.map.get('color', { timeoutMs: 500 }))).to.include(
        'chorale plugin repair coordination',
      );
      await repairState(host, 'coordination', {});
      await three.map.set('size', 2);
      await sleep(COMPARED_MS);
      expect([await three.map.get('color'), diverged()]).to.deep.equal([await one.map.get('color'), 0]);
    },
  );
});
