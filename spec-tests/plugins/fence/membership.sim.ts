import { expect } from 'chai';
import { definePlugin } from 'chorale/sdk';
import type { LocalWork } from 'chorale/sdk/engine';
import { warningsOf } from '../../../plugins/fence/warnings.js';
import { votequorumPlugins } from '../../core/replication/durable/journal-cluster.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { FenceCluster, device, methods, type FenceClusterOptions } from './cluster.js';

const fabric = (id: number) => [
  methods([device('fabric', { port: `${id}`, action: 'off' })]),
  ['unfence', {}, [device('fabric', { port: `${id}` })]] as const,
];

describe('fence: membership of the domain', () => {
  let world: FenceCluster;
  const work = new Map<number, LocalWork>();
  const manager = (nodeId: number) => {
    const service = { id: 51, name: 'manager' };
    const create = () => ({
      ...service,
      priority: 10,
      version: 0,
      messages: [],
      requests: [],
      get localWork() {
        return work.get(nodeId) ?? 'none';
      },
    });
    return definePlugin({ name: 'manager', version: '1.0.0', sdk: 1, service, create });
  };
  const begin = async (options: FenceClusterOptions = {}): Promise<void> => {
    work.clear();
    world = await FenceCluster.started({ parameters: QUICK_RING, plugins: (id) => [manager(id)], ...options });
    if (options.amf) await world.until(() => world.active.length === 1, 'work');
  };
  const victims = (): number[] =>
    world.switches.flatMap(({ action, target, hasActed }) => (hasActed && action !== 'on' ? target : []));
  const serves = (nodeId: number): Promise<void> => world.until(() => world.engine(nodeId).mayStartWork, 'its entry');
  /** The node hangs, and its device fails. */
  const loseUnfenced = async (nodeId: number): Promise<void> => {
    world.behaviour = ({ target }) => (target === nodeId ? 'fails' : 'works');
    world.freeze(nodeId);
    await world.cluster.run(5000);
  };
  afterEach(() => world.cluster.close());

  it('admits no node while an absent member is not fenced', async () => {
    await begin({ nodes: 5 });
    await world.shutDown(1);
    await loseUnfenced(5);
    world.start(1);
    await world.cluster.run(5000);
    expect([1, 2].map((id) => world.engine(id).mayStartWork)).to.deep.equal([false, true]);
    expect(world.engine(2).status.nodes[0]).to.include({ isJoining: true });
    world.behaviour = () => 'works';
    await serves(1);
    expect(victims()).to.deep.equal([5]);
  });

  it('admits no node whose agent has not told whether it needs unfencing', async () => {
    await begin();
    await world.shutDown(3);
    world.answersMetadata = false;
    world.start(3);
    await world.cluster.run(45_000);
    expect(world.engine(3).mayStartWork).to.equal(false);
    expect(world.engine(3).status.unfenceError).to.match(/"metadata" of fence_power .* times out/);
    world.answersMetadata = true;
    await serves(3);
  });

  it('opens a new fabric port only when the start records have been read', async () => {
    await begin();
    work.set(3, 'unknown');
    world.cutOff.add(3);
    world.reload({ fence: fabric });
    await world.cluster.run(2000);
    expect([...world.cutOff]).to.deep.equal([3]);
    work.set(3, 'active');
    await world.until(() => world.cutOff.size === 0, 'the unfencing');
  });

  it('restarts and hands over work while a fencing is stuck', async () => {
    await begin({ nodes: 5, amf: true });
    const [owner] = world.active as [number];
    await loseUnfenced(owner === 5 ? 4 : 5);
    const program = world.machine(owner).processes.find(({ command }) => command.program === '/work')!;
    program.exit(1);
    await world.until(() => world.active.length === 1, 'the restart', 5000);
    await world.shutDown(world.active[0]!);
    await world.until(() => world.active.length === 1, 'the handover', 5000);
  });

  it("holds a fenced node's work until all absent members are fenced, even if it returns", async () => {
    await begin({ nodes: 5, amf: true });
    const [owner] = world.active as [number];
    await loseUnfenced(owner === 5 ? 4 : 5);
    world.freeze(owner);
    await world.until(() => !world.up.has(owner), 'its fencing');
    await world.cluster.run(2000);
    world.start(owner);
    await world.cluster.run(5000);
    expect(world.active).to.deep.equal([]);
    world.behaviour = () => 'works';
    await world.until(() => world.active.length === 1, 'the takeover');
  });

  it('spares a stopped node when a node with a new disk restores quorum', async () => {
    await begin();
    await world.shutDown(3);
    world.powerOff(2);
    world.cluster.disk(2).clear();
    await world.cluster.formed(1);
    world.start(2);
    await serves(2);
    expect(victims()).to.deep.equal([]);
  });

  for (const [left, fenced] of [
    ['active', [3]],
    ['unknown', [3]],
    ['frozen', []],
  ] as const) {
    it(`${fenced.length > 0 ? 'fences' : 'spares'} a node that stops with ${left} work`, async () => {
      await begin();
      work.set(3, left);
      await world.shutDown(3);
      await world.cluster.run(3000);
      expect([victims(), world.engine(1).hasStopped(3)]).to.deep.equal([fenced, false]);
    });
  }

  it('counts the work of an unloaded service', async () => {
    await begin();
    work.set(3, 'active');
    world.cluster.node(3).host.unload('manager');
    await world.shutDown(3);
    await world.cluster.run(3000);
    expect(victims()).to.deep.equal([3]);
  });

  for (const restarts of [false, true]) {
    it(`unfences a node that ${restarts ? 'restarts' : 'returns'} only when its work has ended`, async () => {
      await begin({ fence: fabric });
      work.set(3, 'active');
      if (restarts) world.killDaemon(3);
      else world.cluster.partition([1, 2], [3]);
      await world.until(() => world.engine(1).stateOf(3) === 'fenced', 'its fencing');
      world.cluster.partition();
      world.start(3);
      await world.cluster.run(5000);
      const unfencing = (await world.client(3)).unfence().catch((error: Error) => error.message);
      expect(await world.cluster.settled(unfencing)).to.contain('may still run work');
      expect([[...world.cutOff], world.engine(1).status.nodes[2]!.state]).to.deep.equal([[3], 'fenced']);
      work.clear();
      await serves(3);
      expect([...world.cutOff]).to.deep.equal([]);
    });
  }

  it('opens the ports that a reload adds, and stops no work for that', async () => {
    await begin({ amf: true });
    const starts: number[] = [];
    world.workStarted = (nodeId) => void starts.push(nodeId);
    for (const id of world.ids) world.cutOff.add(id);
    world.reload({ fence: fabric });
    await world.cluster.run(3000);
    expect([[...world.cutOff], starts, world.active.length]).to.deep.equal([[], [], 1]);
  });

  it('keeps a port closed beside leftovers when the service or its lines are loaded again', async () => {
    await begin({ fence: fabric });
    work.set(3, 'leftover');
    world.killDaemon(3);
    await world.until(() => world.engine(1).stateOf(3) === 'fenced', 'its fencing');
    for (const step of [
      () => world.start(3),
      () => world.cluster.node(3).host.restart('fence'),
      () => world.reload({ fence: () => [] }),
      () => world.reload({ fence: fabric }),
    ]) {
      step();
      await world.cluster.run(3000);
      expect([...world.cutOff]).to.deep.equal([3]);
    }
  });

  it('takes work over after an acknowledgement while the fabric device is down', async () => {
    const votes = new Map([1, 2].map((id) => [id, 1]));
    const plugins = (id: number) => votequorumPlugins(id, { two_node: 1 }, votes);
    await begin({ nodes: 2, hasQuorum: false, plugins, fence: fabric, amf: true });
    const [owner] = world.active as [number];
    world.behaviour = () => 'fails';
    world.powerOff(owner);
    await world.cluster.run(10_000);
    expect(world.active).to.deep.equal([]);
    await world.cluster.settled((await world.client(3 - owner)).acknowledge(owner));
    await world.until(() => world.active.length === 1, 'the takeover', 1000);
  });

  it('admits no node without its watchdog, because startup fencing would not erase its list', async () => {
    world = new FenceCluster({ parameters: QUICK_RING, daemon: { watchdog_timeout: '5' }, fence: () => [] });
    world.watchdogOf(3).error = 'ENOENT';
    world.start(1, 2, 3);
    await world.cluster.run(3000);
    expect(world.engine(1).status.nodes.map(({ isJoining = false }) => isJoining)).to.deep.equal([false, false, true]);
  });

  it('fences a stopped node if a plugin demands that', async () => {
    await begin();
    await world.shutDown(3);
    await world.cluster.run(1000);
    world.engine(1).demand(3);
    await world.until(() => world.engine(1).stateOf(3) === 'fenced', 'its fencing', 5000);
  });

  describe('after a graceful stop of all nodes', () => {
    beforeEach(async () => {
      await begin();
      for (const id of world.ids) await world.shutDown(id);
      world.start(1, 2);
      await world.cluster.run(15_000);
    });

    it('says how long it waits, and then fences', async () => {
      expect(JSON.stringify(warningsOf(world.engine(1).status))).to.match(/work waits up to 6\d s for n3 to start/);
      await world.cluster.run(59_000);
      expect(victims()).to.deep.equal([]);
      await world.cluster.run(3000);
      expect([victims(), world.engine(1).mayStartWork]).to.deep.equal([[3], true]);
    });

    it('can be told not to wait', async () => {
      await world.cluster.settled((await world.client(2)).fence('n3'));
      await world.until(() => world.engine(1).mayStartWork, 'work', 1000);
    });

    it('spares a node that starts in time, and does not wait so long after a power failure', async () => {
      world.start(3);
      await serves(3);
      await world.cluster.run(1000);
      for (const id of world.ids) world.powerOff(id);
      expect(victims()).to.deep.equal([]);
      world.start(1, 2);
      await world.cluster.run(10_000);
      expect(victims()).to.deep.equal([3]);
    });
  });
});
