import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import lck, { LckLibrary, ResourceOpenFlags } from 'chorale/lck';
import { B_01_01, DispatchFlags, SA_TIME_END, withHandle } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { TallyClient } from './tally.proto.js';
import { tally } from './tally.js';

const a = { keyName: 'a' };

describe('a generated client', () => {
  let cluster: SimulatedCluster;
  let client: TallyClient;
  let seen: string[];

  beforeEach(async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [tally(false)] });
    seen = [];
    const connecting = TallyClient.connect({
      ...cluster.program(1),
      onDisconnect: () => seen.push('lost'),
      onReconnect: () => seen.push('back'),
    });
    cluster.start();
    client = await cluster.settled(connecting);
    await cluster.formed(1, 2, 3);
  });
  afterEach(() => {
    client.close();
    cluster.close();
  });

  const fails = (call: Promise<unknown>, code: string, message = /./): Promise<void> =>
    rejects(cluster.settled(call), { name: 'ClusterError', code, message });

  it('calls, and gets the refusals of the engine', async () => {
    expect(await cluster.settled(client.add(a))).to.deep.equal({ keyName: 'a', count: 1 });
    expect((await cluster.settled(client.fill({ bytes: 3_000_000 }))).data).to.have.length(3_000_000);
    await fails(client.add({ keyName: '' }), 'ERR_INVALID_PARAM', /^tally.Add: a key needs a name$/);
    await fails(client.unserved(a), 'ERR_NOT_SUPPORTED');
    await fails(client.add({} as never), 'INVALID_ARGUMENT', /Key.keyName must be a string/);
    await fails(client.add({ keyName: 'x'.repeat(2 ** 21) }), 'LIMIT_EXCEEDED');
    await fails(client.add(a, { timeoutMs: NaN }), 'INVALID_ARGUMENT');
  });

  it('repeats only an idempotent call when the node crashes, and sends later calls when it is back', async () => {
    const other = await cluster.settled(TallyClient.connect(cluster.program(2)));
    const events = await cluster.settled(other.watch(a));
    await cluster.settled(events.next());
    cluster.pause(1);
    const [added, got] = [client.add(a), client.get(a)];
    cluster.crash(1);
    await fails(added, 'OUTCOME_UNKNOWN', /^tally.Add may have taken effect/);
    await fails(client.add(a, { timeoutMs: 500 }), 'UNAVAILABLE', /had no effect/);
    const later = client.add({ keyName: 'b' });
    cluster.start(1);
    expect(await cluster.settled(Promise.all([got, later]))).to.deep.equal([
      { keyName: 'a', count: 0 },
      { keyName: 'b', count: 1 },
    ]);
    expect(seen).to.deep.equal(['lost', 'back']);
    other.close();
  });

  it('does not know the outcome if the node refuses the repetition of a lost call', async () => {
    cluster.pause(1);
    const call = client.withdrawn(a);
    cluster.crash(1);
    cluster.start(1);
    await fails(call, 'OUTCOME_UNKNOWN');
    await fails(client.withdrawn(a), 'ERR_NOT_SUPPORTED');
  });

  it('does not know the outcome of a call that times out or is under way at the close', async () => {
    await fails(client.close_({}, { timeoutMs: 100 }), 'OUTCOME_UNKNOWN');
    const waiting = client.close_();
    client.close();
    await fails(waiting, 'OUTCOME_UNKNOWN');
    await fails(client.get(a), 'CLOSED');
  });

  it('continues a stream on the next connection', async () => {
    const events = await cluster.settled(client.watch(a));
    const next = async (): Promise<unknown> => (await cluster.settled(events.next())).value?.count;
    await fails(client.watch(a), 'INVALID_ARGUMENT');
    await cluster.settled(client.add(a));
    expect([await next(), await next()]).to.deep.equal([0, 1]);
    cluster.crash(1);
    cluster.start(1);
    expect(await next()).to.equal(1);
    await cluster.settled(client.add(a));
    expect(await next()).to.equal(2);
    client.close();
    expect(await next()).to.equal(undefined);
  });

  it("reads a stream's request as it reads that of a call, also from an object's prototype", async () => {
    await cluster.settled(client.add(a));
    const events = await cluster.settled(client.watch(Object.create(a) as typeof a));
    expect((await cluster.settled(events.next())).value).to.deep.equal({ ...a, count: 1 });
  });

  it('answers calls while a stream is not read, and loses none of its events', async () => {
    const events = await cluster.settled(client.watch(a));
    for (let count = 0; count < 100; count++) await cluster.settled(client.add(a));
    for (let count = 0; count <= 100; count++)
      expect((await cluster.settled(events.next())).value).to.include({ count });
  });

  it('refuses at once a node without the service', async () => {
    const empty = new SimulatedCluster({ nodes: [1] });
    empty.start();
    await rejects(empty.settled(TallyClient.connect(empty.program(1))), { code: 'NOT_SUPPORTED' });
    empty.close();
  });
});

describe('withHandle', () => {
  it('waits for the node, and runs again only after a loss', async () => {
    const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [lck] });
    const program = cluster.program(1);
    let runs = 0;
    const use = async (handle: Awaited<ReturnType<LckLibrary['initialize']>>): Promise<void> => {
      const resource = await handle.resourceOpen('r', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
      if (++runs === 1) {
        program.clock.timer(() => (cluster.crash(1), cluster.start(1))).start(1);
        await handle.dispatch(DispatchFlags.BLOCKING).catch(() => undefined);
      } else await resource.close();
      await resource.close();
    };
    const result = withHandle(() => new LckLibrary(program).initialize({}, B_01_01), use, program);
    cluster.start();
    await rejects(cluster.settled(result), { spec: 'SA_AIS_ERR_BAD_HANDLE' });
    expect(runs).to.equal(2);
    cluster.close();
  });
});
