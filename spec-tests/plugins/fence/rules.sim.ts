import { expect } from 'chai';
import type { FenceEvent } from '../../../plugins/fence/index.js';
import { FenceCluster, PASSWORD, device, methods } from './cluster.js';

const words = ({ switches }: FenceCluster): string[] =>
  switches.map(({ executor, device: name, action, target }) => `${executor}: ${name} ${action} ${target}`);

const state =
  (world: FenceCluster, nodeId: number, on = 1) =>
  (wanted: string): Promise<void> =>
    world.until(() => world.engine(on).stateOf(nodeId) === wanted, `node ${nodeId} is ${wanted}`, 300_000);

/** Waits until node `on` knows that the node has to be fenced. */
const declared = (world: FenceCluster, nodeId: number, on = 1): Promise<void> =>
  world.until(
    () => world.engine(on).history.some((one) => one.nodeId === nodeId && one.kind === 'pending'),
    'a victim',
  );

const failureOf = (world: FenceCluster, work: Promise<unknown>): Promise<string> =>
  world.cluster.settled(
    work.then(
      () => 'no failure',
      (error: Error) => error.message,
    ),
  );

describe('fence: the rules', () => {
  it("fences a failed node at once, from the lowest node, with fenced's arguments", async () => {
    const world = await FenceCluster.started();
    const events: FenceEvent[] = [];
    await world.cluster.settled((await world.client(2)).subscribe((event) => events.push(event)));
    world.freeze(3);
    await world.cluster.formed(1, 2);
    const formedAt = world.cluster.now;
    await state(world, 3, 2)('fenced');
    expect(words(world)).to.deep.equal(['1: power reboot 3']);
    expect(world.switches[0]!.at - formedAt).to.be.below(30);
    expect(world.switches[0]!.input).to.equal(
      `port=3\nnodename=n3\naction=reboot\nagent=fence_power\npasswd=${PASSWORD}\n`,
    );
    expect(events.map(({ kind, how }) => `${kind} ${how}`)).to.deep.equal(['pending undefined', 'fenced agent']);
    world.start(3);
    await state(world, 3)('member');
    expect(world.switches).to.have.length(1);
  });

  it('does not fence nodes that leave gracefully, also at the same time', async () => {
    const world = await FenceCluster.started({ nodes: 5, amf: true });
    await world.until(() => world.active.length === 1, 'work');
    const leaving = [world.active[0]!, world.active[0] === 5 ? 4 : 5];
    await Promise.all(leaving.map((nodeId) => world.shutDown(nodeId)));
    await world.cluster.run(30_000);
    expect(words(world)).to.deep.equal([]);
    expect(world.active).to.have.length(1);
  });

  it('fences a node that leaves with a DLM lockspace', async () => {
    const world = await FenceCluster.started();
    world.lockspaces.add(3);
    await world.shutDown(3);
    await state(world, 3)('fenced');
  });

  for (const [daemon, expected] of [
    [{}, ['1: power reboot 4', '1: power reboot 5']],
    [{ clean_start: '1' }, []],
  ] as const) {
    it(`startup fencing with ${JSON.stringify(daemon)} fences ${expected.length} absent nodes`, async () => {
      const world = new FenceCluster({ nodes: 5, daemon });
      world.start(1, 2);
      await world.cluster.run(20_000);
      expect(words(world), 'without quorum').to.deep.equal([]);
      world.start(3);
      await world.cluster.formed(1, 2, 3);
      await world.cluster.run(5000);
      expect(words(world), 'within post_join_delay').to.deep.equal([]);
      expect(world.engine(1).mayStartWork).to.equal(expected.length === 0);
      await world.cluster.run(2000);
      expect(words(world)).to.deep.equal(expected);
      expect(world.engine(1).mayStartWork).to.equal(true);
    });
  }

  it('skip_undefined spares only absent nodes without methods', async () => {
    const fence = (nodeId: number) => (nodeId === 4 ? [] : [methods([device('power', { port: `${nodeId}` })])]);
    const world = new FenceCluster({ nodes: 5, fence, daemon: { skip_undefined: '1' } });
    world.start(1, 2, 3);
    await world.until(() => world.engine(1).mayStartWork, 'the start');
    expect(words(world)).to.deep.equal(['1: power reboot 5']);
  });

  it('spares a node that restarts within post_fail_delay, unless it has kept a lockspace', async () => {
    const world = await FenceCluster.started({ nodes: 5, daemon: { post_fail_delay: '30', post_join_delay: '30' } });
    world.lockspaces.add(5);
    for (const nodeId of [4, 5]) world.powerOff(nodeId);
    await declared(world, 4);
    await world.cluster.run(10_000);
    world.start(4, 5);
    await state(world, 5)('fenced');
    expect(words(world)).to.deep.equal(['1: power reboot 5']);
    expect(world.engine(1).stateOf(4)).to.equal('member');
  });

  it('fences a node that returns from a partition with a lockspace, and the minority fences nobody', async () => {
    const world = await FenceCluster.started({ daemon: { post_fail_delay: '30' } });
    world.lockspaces.add(1);
    world.cluster.partition([2, 3], [1]);
    await declared(world, 1, 2);
    world.cluster.partition();
    await world.cluster.formed(1, 2, 3);
    expect(world.engine(1).mayStartWork).to.equal(false);
    await state(world, 1, 2)('fenced');
    expect(words(world)).to.deep.equal(['2: power reboot 1']);
  });

  it('fences nobody after a split in which no side had quorum', async () => {
    const world = await FenceCluster.started();
    world.cluster.partition([1], [2], [3]);
    await world.cluster.run(30_000);
    world.cluster.partition([1, 2], [3]);
    await world.cluster.formed(1, 2);
    world.cluster.partition();
    await world.cluster.run(30_000);
    expect(words(world)).to.deep.equal([]);
  });

  it('spares a node that returns from such a split after an attempt was cancelled', async () => {
    const world = await FenceCluster.started({ daemon: { agent_timeout: '20' } });
    world.behaviour = () => 'hangs';
    world.cluster.partition([1], [2], [3]);
    await world.cluster.run(30_000);
    world.cluster.partition([1, 2], [3]);
    await world.until(() => world.switches.length === 1, 'the attempt');
    world.cluster.partition([1], [2], [3]);
    await world.cluster.run(30_000);
    world.behaviour = () => 'works';
    world.cluster.partition();
    await world.cluster.run(30_000);
    expect([world.switches.length, world.engine(3).mayStartWork]).to.deep.equal([1, true]);
  });

  for (const [when, restarted, victim] of [
    ['during', 1, 2],
    ['after', 1, 2],
    ['during', 2, 1],
    ['after', 2, 1],
  ] as const) {
    it(`does not readmit running node ${victim}, which it first meets ${when} its startup fencing`, async () => {
      const fence = (id: number) => [methods([device('fabric', { port: `${id}`, action: 'off' })])];
      const world = await FenceCluster.started({ nodes: 2, hasQuorum: false, fence, daemon: { startup_wait: '6' } });
      await world.shutDown(restarted);
      world.cluster.partition([1], [2]);
      world.start(restarted);
      world.behaviour = ({ action }) => (action === 'off' ? 'late' : 'works');
      await world.until(() => world.cutOff.has(victim), 'the attempt');
      if (when === 'after') await state(world, victim, restarted)('fenced');
      world.cluster.partition();
      await world.cluster.run(30_000);
      expect(words(world)).to.deep.equal([`${restarted}: fabric off ${victim}`]);
      expect([world.engine(restarted).stateOf(victim), world.engine(victim).mayStartWork]).to.deep.equal([
        'fenced',
        false,
      ]);
      await world.shutDown(victim);
      world.start(victim);
      await state(world, victim, restarted)('member');
    });
  }

  it('tries the methods in order, and needs every device of one', async () => {
    const port = (name: string, action: string, nodeId: number) => device(name, { port: `${nodeId}`, action });
    const fence = (id: number) => [
      methods(
        [port('fabric', 'off', id), port('power', 'off', id), port('power', 'on', id)],
        [port('backup', 'off', id), port('backup', 'on', id)],
      ),
    ];
    const world = await FenceCluster.started({ fence });
    world.behaviour = ({ device: name }) => (name === 'power' ? 'fails' : 'works');
    world.freeze(3);
    await state(world, 3)('fenced');
    expect(words(world)).to.deep.equal(['1: fabric off 3', '1: power off 3', '1: backup off 3', '1: backup on 3']);
  });

  it('retries without end and from other nodes, hides the password, and accepts an acknowledgement', async () => {
    const world = await FenceCluster.started({ daemon: { agent_timeout: '2' } });
    world.behaviour = ({ executor }) => (executor === 1 ? 'hangs' : 'fails');
    world.freeze(3);
    await world.until(() => world.switches.length === 7, 'seven attempts');
    expect(world.switches.map(({ executor }) => executor)).to.deep.equal([1, 1, 1, 2, 2, 2, 1]);
    const client = await world.client(2);
    const history = await world.cluster.settled(client.history());
    expect(history.at(-1)).to.include({
      count: 6,
      text: 'method 1: fence_power (device power) exited with code 1: ERROR: login with *** denied',
    });
    expect(
      JSON.stringify(world.cluster.node(1).dump(), (_, value: unknown) => (typeof value === 'bigint' ? 0 : value)),
    ).to.not.contain(PASSWORD);
    expect(await failureOf(world, client.acknowledge('n1'))).to.contain('not waiting to be fenced');
    await world.cluster.settled(client.acknowledge('n3', { by: 'root' }));
    await world.cluster.run(10_000);
    expect(world.engine(1).status.nodes[2]!.lastFence).to.include({ how: 'operator' });
    expect(world.switches).to.have.length(7);
    expect(world.switches.at(-1)!.process.running, 'the last agent is killed').to.equal(false);
  });

  it('another node takes over from an executor that dies, and fences it too', async () => {
    const world = await FenceCluster.started({ nodes: 5 });
    world.behaviour = ({ executor }) => (executor === 1 ? 'hangs' : 'works');
    world.freeze(5);
    await world.until(() => world.switches.length === 1, 'the first attempt');
    world.freeze(1);
    await state(world, 1, 2)('fenced');
    await state(world, 5, 2)('fenced');
    expect(words(world).slice(1)).to.have.members(['2: power reboot 5', '2: power reboot 1']);
  });

  for (const [what, line, goesOn] of [
    ['a reboot', device('power', {}), true],
    ['a reboot that is still in its delay', device('power', { delay: '60' }), false],
    ['an agent that only switches off', device('power', { action: 'off' }), false],
    ['a fabric agent', device('fabric', {}), false],
  ] as const) {
    it(`an executor that loses quorum ${goesOn ? 'finishes' : 'kills'} ${what}`, async () => {
      const fence = (id: number) => [methods([['device', { ...line[1], port: `${id}` }, []]])];
      const world = await FenceCluster.started({ fence });
      world.behaviour = () => 'hangs';
      world.freeze(3);
      await world.until(() => world.switches.length === 1, 'the attempt');
      world.powerOff(2);
      await world.cluster.formed(1);
      await world.cluster.run(10_000);
      expect(world.switches.map(({ process }) => process.running)).to.deep.equal([goesOn]);
    });
  }

  it('a node that rejoins while its agent runs gets no work before the agent has ended', async () => {
    const world = await FenceCluster.started();
    world.behaviour = () => 'late';
    world.freeze(3);
    await world.until(() => !world.up.has(3), 'the reboot');
    world.start(3);
    await world.cluster.formed(1, 2, 3);
    await world.cluster.run(1000);
    expect(world.engine(3).mayStartWork).to.equal(false);
    await world.until(() => world.engine(3).mayStartWork, 'the end of the agent');
    expect(world.switches).to.have.length(1);
  });

  it('unfences a node before it works, and again only after a restart or by command', async () => {
    const fence = (id: number) => [
      methods([device('fabric', { port: `${id}`, action: 'off' })]),
      ['unfence', {}, [device('fabric', { port: `${id}` })]] as const,
    ];
    const world = new FenceCluster({ fence, amf: true });
    world.behaviour = () => 'fails';
    world.start(1, 2, 3);
    await world.cluster.run(20_000);
    expect(world.active).to.deep.equal([]);
    expect(world.engine(1).status.unfenceError).to.contain('denied');
    world.behaviour = () => 'works';
    await world.until(() => world.active.length === 1, 'work');
    const [active] = world.active as [number];
    const other = (active % 3) + 1;
    await world.cluster.settled((await world.client(other)).fence(active));
    await world.cluster.run(20_000);
    expect([...world.cutOff]).to.deep.equal([active]);
    expect(world.active).to.have.length(1).and.not.include(active);
    expect(await failureOf(world, (await world.client(other)).unfence(active))).to.contain('restart it');
    world.lockspaces.add(active);
    expect(await failureOf(world, (await world.client(active)).unfence())).to.contain('DLM lockspaces');
    expect([...world.cutOff]).to.deep.equal([active]);
    world.lockspaces.clear();
    await world.cluster.settled((await world.client(active)).unfence());
    await world.until(() => world.engine(active).mayStartWork, 'its return');
    expect([...world.cutOff]).to.deep.equal([]);
  });

  it('a request fences a running node once, and is given up if the agent fails', async () => {
    const world = await FenceCluster.started();
    const client = await world.client(2);
    world.behaviour = () => 'fails';
    expect(await failureOf(world, client.fence('n1'))).to.contain('denied');
    world.behaviour = () => 'works';
    await world.cluster.run(20_000);
    expect(world.engine(2).stateOf(1)).to.equal('member');
    await world.cluster.settled(client.fence('n1'));
    await world.cluster.formed(2, 3);
    await world.cluster.settled(client.fence(1, { since: new Date() }));
    await world.cluster.run(20_000);
    expect(words(world)).to.deep.equal(['2: power reboot 1', '2: power reboot 1']);
    world.powerOff(3);
    await world.cluster.formed(2);
    expect(await failureOf(world, client.fence('n3'))).to.contain('not quorate');
  });

  it('monitors the devices, checks and lists ports, and follows a reload', async () => {
    const world = await FenceCluster.started();
    const errorOf = (): string => world.engine(3).status.devices[1]!.error;
    world.behaviour = ({ device: name }) => (name === 'backup' ? 'fails' : 'works');
    world.reload({
      daemon: { monitor_interval: '5' },
      fence: (id) => [methods([device('backup', { port: `${id}` })])],
    });
    await world.until(() => errorOf() !== '', 'a failing device');
    world.behaviour = () => 'works';
    await world.until(() => errorOf() === '', 'its repair');
    const client = await world.client(2);
    expect(await world.cluster.settled(client.portStatus('n3'))).to.deep.equal([
      { node: 'n3', method: '1', device: 'backup', status: 'on' },
    ]);
    expect((await world.cluster.settled(client.ports('power')))[1]).to.deep.equal({ port: '2', alias: 'host 2' });
    expect(words(world)).to.deep.equal([]);
  });

  it('a hanging monitor does not delay fencing', async () => {
    const world = await FenceCluster.started();
    world.behaviour = ({ action }) => (action === 'monitor' ? 'hangs' : 'works');
    world.reload({ daemon: { monitor_interval: '5' } });
    world.freeze(3);
    await world.until(() => world.engine(1).status.nodes[2]!.state === 'fenced', 'fencing', 15_000);
  });

  it("AMF moves a frozen node's work only when it is fenced", async () => {
    const world = await FenceCluster.started({ amf: true });
    await world.until(() => world.active.length === 1, 'work');
    const [active] = world.active as [number];
    world.behaviour = () => 'fails';
    world.freeze(active);
    await world.cluster.run(60_000);
    expect(world.active).to.deep.equal([active]);
    world.behaviour = () => 'works';
    await world.until(() => !world.up.has(active), 'fencing');
    await world.until(() => world.active.length === 1, 'the takeover', 200);
  });
});
