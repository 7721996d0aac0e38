import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { SimulatedCluster, type SimulatedClusterOptions } from 'chorale/testing';
import { NO_USER } from '../../../../../core/base/grant.js';
import { contentsOf } from '../../../../../core/features/coordination/client/service-contents.js';
import type { ContentsRange } from '../../../../../core/features/coordination/protocol/defined.proto.js';
import seats from './seats.js';

describe('the inspection of a defined service', () => {
  let simulated: SimulatedCluster;
  let cluster: Cluster;
  let lines: string[];
  const done = <T>(work: Promise<T>): Promise<T> => simulated.settled(work);
  const client = () => cluster.service(seats);
  afterEach(() => simulated.close());

  async function start(options: Partial<SimulatedClusterOptions> = {}): Promise<void> {
    const { nodes = [1] } = options;
    lines = [];
    const log = (line: string) => / seats(\.\w+)? on node/.test(line) && lines.push(line.replace(/^\S+ /, ''));
    simulated = new SimulatedCluster({ nodes, plugins: () => [seats], log, ...options });
    simulated.start();
    await simulated.formed(...nodes);
    cluster = await done(connect(simulated.program(nodes.at(-1)!), { timeoutMs: Infinity }));
  }

  async function pages(range: Partial<ContentsRange>): Promise<string[][]> {
    const found = [];
    const all = { prefix: '', after: '', limit: 0, timers: false, omitsValues: false };
    for await (const { entries } of contentsOf(cluster, 'seats', { ...all, ...range }))
      found.push(entries.map(({ key }) => key));
    return found;
  }

  /** The calls, errors and seconds of one operation on node 1. */
  function measured(operation: string): number[] {
    const { plugin, engine } = simulated.node(1).host.service('seats')!;
    return plugin.monitoring!.metrics!.flatMap((metric) =>
      metric.samples(engine).flatMap((one) => (Array.isArray(one) && one[0].operation === operation ? one[1] : [])),
    );
  }

  it('logs once for each run, with the handler and its node', async () => {
    await start({ nodes: [1, 2] });
    await done(client().hold('A7'));
    expect(lines).to.deep.equal(['1 SEATS info seats.hold on node 1: held A7 {"for":"ten minutes"}']);
  });

  it('limits the lines of each severity, and says how many it has dropped', async () => {
    await start();
    await done(client().chatter(5000));
    expect(lines[199]).to.match(/line 199$/);
    expect(lines[200]).to.match(/further info lines are dropped, because the limit is 200 in 10 s$/);
    expect(lines[201]).to.equal('1 SEATS error seats.chatter on node 1: Error: the end');
    expect(lines.at(-1)).to.match(/seats.chatter on node 1: +at .* of\\x1bit$/);
    await simulated.run(10_000);
    lines.length = 0;
    await done(client().hold('A7'));
    expect(lines.join()).to.match(/: 4800 info lines were dropped,.*held A7/);
  });

  it('counts the runs, errors and time of each handler, and of no other name', async () => {
    await start({ handlerFaults: ({ args: [seat] }) => (seat === 'loop' ? Infinity : 20) });
    expect(measured('hold')).to.deep.equal([0, 0, 0]);
    await done(Promise.allSettled([client().hold('A7'), client().hold('A7'), cluster.call('seats', 'hold', [7])]));
    expect(measured('hold')).to.deep.equal([3, 2, 0.06]);
    await rejects(done(client().hold('loop')), { code: 'HANDLER_FAILED' });
    expect(measured('hold').map(Math.round)).to.deep.equal([4, 3, 20]);
    await done(Promise.allSettled([client().get('A7'), client().spoil(), cluster.call('seats', 'other')]));
    await simulated.run(1000);
    expect(['get', 'fail', 'other'].map(measured)).to.deep.equal([[1, 0, 0.02], [1, 1, 0.02], []]);
  });

  it('lists keys and timers apart, in pages of bounded count and size', async () => {
    await start({ checkServices: false });
    await done(Promise.all([client().hold('A7'), client().fill('k', 700, 1), client().fill('large', 3, 100_000)]));
    const sizes = async (range: Partial<ContentsRange>) => (await done(pages(range))).map(({ length }) => length);
    expect(await sizes({})).to.deep.equal([500, 203, 1]);
    expect(await sizes({ omitsValues: true })).to.deep.equal([500, 204]);
    expect(await sizes({ limit: 501 })).to.deep.equal([500, 1]);
    expect(await done(pages({ prefix: 'k069', after: 'k0697' }))).to.deep.equal([['k0698', 'k0699']]);
    expect(await done(pages({ timers: true }))).to.deep.equal([['A7']]);
    expect(await done(pages({ prefix: '\0' }))).to.deep.equal([[]]);
  });

  it("gives a handler the caller's user, also on another node, and never root for an unknown one", async () => {
    await start({ nodes: [1, 2] });
    for (const [uid, expected] of [
      [1234, 1234],
      [0, 0],
      [NO_USER, 'unknown'],
    ] as const) {
      const open = async (service: string) => simulated.node(2).connect(service, { pid: 7, uid, gid: uid });
      const other = (await done(connect({ ...simulated.program(2), connect: open }))).service(seats);
      expect(await done(Promise.all([other.changer(), other.reader()]))).to.deep.equal([
        [2, expected],
        [2, expected],
      ]);
    }
  });
});
