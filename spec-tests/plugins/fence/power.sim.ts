import { expect } from 'chai';
import { VotequorumClient } from '../../../core/services/votequorum/client/client.js';
import { connect } from '../../../core/features/coordination/client/index.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { FrameType } from '../../../core/totem/wire/header.js';
import { failoverText } from '../../../plugins/fence/cli/failover-text.js';
import { acknowledgeVictims, isCutOff } from '../../../plugins/fence/cli/recovery.js';
import { warningsOf } from '../../../plugins/fence/warnings.js';
import { votequorumPlugins } from '../../core/replication/durable/journal-cluster.js';
import { FaultyCluster } from '../../support/sim/faulty-cluster.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { FenceCluster, device, methods } from './cluster.js';

const LEASES = { ...QUICK_RING, hostTimeoutMs: 500 };
const PAIR = {
  nodes: 2,
  hasQuorum: false,
  parameters: QUICK_RING,
  plugins: (id: number) =>
    votequorumPlugins(id, { two_node: 1, wait_for_all: 0 }, new Map([1, 2].map((node) => [node, 1]))),
};
const dual = (id: number) => [
  methods(
    ['off', 'on'].flatMap((action) => ['power', 'backup'].map((name) => device(name, { port: `${id}`, action }))),
  ),
];

describe('fence: the power of the victims', () => {
  let world: FenceCluster;
  const words = (): string[] => world.switches.map(({ device: name, action, target }) => `${name} ${action} ${target}`);
  const reaches = (nodeId: number, state: string) =>
    world.until(() => world.engine(1).status.nodes[nodeId - 1]!.state === state, state);
  const errorOf = (work: Promise<void>) => world.cluster.settled(work.catch((error: Error) => error.message));
  afterEach(() => world.cluster.close());

  for (const [fault, daemon, delayMs, text] of [
    ['freeze', {}, 3200, /about 3 s.*"post_fail_delay: SECONDS"/s],
    ['killDaemon', {}, 0, /about 3 s/],
    ['freeze', { post_fail_delay: '0' }, 500, /about 0.5 s.*totem.host_timeout/s],
  ] as const) {
    it(`with leases and ${JSON.stringify(daemon)}, fences ${delayMs} ms after ${fault}`, async () => {
      world = await FenceCluster.started({ parameters: LEASES, daemon });
      await world.cluster.run(3000);
      expect(failoverText(world.engine(1).status.times!)).to.match(text);
      const failedAt = world.cluster.now;
      world[fault](3);
      await reaches(3, 'fenced');
      expect(world.switches[0]!.at - failedAt).to.be.closeTo(delayMs, 250);
    });
  }

  it('rides out a pause of a node with a lockspace, by turning the leases off', async () => {
    world = await FenceCluster.started({ parameters: LEASES });
    const hasLeases = (): boolean => world.engine(1).status.times!.leaseMs > 0;
    world.lockspaces.add(3);
    await world.cluster.run(3000);
    world.freeze(3);
    await world.cluster.run(900);
    world.thaw(3);
    await world.cluster.run(8000);
    expect([words(), hasLeases()]).to.deep.equal([[], false]);
    world.reload({ daemon: { post_fail_delay: '0' } });
    await world.until(hasLeases, 'leases', 3000);
  });

  it('takes a node back in time that has twice failed to receive', async () => {
    const parameters = { ...DEFAULT_RING_PARAMETERS, hostTimeoutMs: 500, failRecvConst: 30 };
    world = await FenceCluster.started({ parameters, simulator: FaultyCluster });
    const cluster = world.cluster as FaultyCluster;
    const topic = (await cluster.settled(connect(cluster.program(1)))).topic('news');
    for (let count = 0; count < 2; count++) {
      await cluster.run(2000);
      cluster.faults.begin({ kind: 'loss', probability: 1, to: [2], types: [FrameType.MCAST] });
      void topic.publish(new Uint8Array(60_000)).catch(() => undefined);
      await reaches(3, 'victim');
      cluster.faults.clear();
      await reaches(3, 'member');
    }
    expect(words()).to.deep.equal([]);
  });

  it('switches the victim of a crashed executor on through an agent without status', async () => {
    const fence = (id: number) => [methods([device('power', { port: `${id}`, vouched: 'yes' })])];
    world = await FenceCluster.started({ parameters: QUICK_RING, fence, actions: ['on', 'off', 'reboot'] });
    world.behaviour = ({ action }) => (action === 'reboot' ? 'late' : 'works');
    world.freeze(3);
    await world.until(() => !world.up.has(3), 'the power cut');
    world.powerOff(1);
    await world.cluster.run(40_000);
    expect(words()).to.deep.equal(['power reboot 3', 'power on 3']);
  });

  it('leaves the victim of a crashed executor off if one of its methods would', async () => {
    const fence = (id: number) => [
      methods([device('power', { port: `${id}`, action: 'off' })], [device('power', { port: `${id}` })]),
    ];
    world = await FenceCluster.started({ parameters: QUICK_RING, fence });
    world.behaviour = ({ action }) => (action === 'off' ? 'late' : 'works');
    world.freeze(3);
    await world.until(() => !world.up.has(3), 'the power cut');
    world.powerOff(1);
    await world.cluster.run(20_000);
    expect(words()).to.deep.equal(['power off 3']);
  });

  it('leaves a victim off that has been shut down before its crashed executor returns', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING, nodes: 5 });
    world.behaviour = ({ action }) => (action === 'reboot' ? 'late' : 'works');
    world.freeze(3);
    await world.until(() => !world.up.has(3), 'the power cut');
    world.powerOff(1);
    world.behaviour = () => 'works';
    await world.cluster.run(8000);
    world.start(3);
    await world.cluster.run(3000);
    await world.shutDown(3);
    world.start(1);
    await world.cluster.run(3000);
    expect(world.engine(1).handoverStep).not.to.contain('power cycle of n3');
  });

  it('repeats no "on" without quorum once a supply is back, because others may be fencing the machine again', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING, fence: dual });
    world.behaviour = ({ action, device: name }) => (action === 'on' && name === 'backup' ? 'fails' : 'works');
    world.freeze(3);
    await reaches(3, 'fenced');
    world.powerOff(2);
    await world.cluster.run(3000);
    world.behaviour = ({ action }) => (action === 'status' ? 'fails' : 'works');
    const before = words();
    await world.cluster.run(12_000);
    expect(words()).to.deep.equal(before);
  });

  it('gives the first supply back if the second device fails, and spares it until that answers', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING, fence: dual });
    await world.cluster.run(3000);
    world.behaviour = ({ device: name }) => (name === 'backup' ? 'fails' : 'works');
    world.freeze(3);
    await world.cluster.run(20_000);
    expect(words()).to.deep.equal(['power off 3', 'backup off 3', 'power on 3']);
    world.behaviour = () => 'works';
    await reaches(3, 'fenced');
  });

  it('tells the caller of a reboot that has cost quorum, and does not count it', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING });
    await world.shutDown(3);
    world.behaviour = () => 'late';
    expect(await errorOf((await world.client(1)).fence('n2'))).to.contain('has been switched off and on');
    expect(warningsOf(world.engine(1).status).join()).to.match(/n2 is not fenced yet.*rebooted/);
  });

  it('switches the second supply on if the first fails, and cuts the power only once', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING, fence: dual });
    world.behaviour = ({ device: name, action }) => (name === 'power' && action === 'on' ? 'fails' : 'works');
    world.freeze(3);
    await reaches(3, 'fenced');
    expect(words()).to.deep.equal(['power off 3', 'backup off 3', 'power on 3', 'backup on 3']);
    expect(world.log.join()).to.contain('an outlet of n3 has not come on again');
    world.behaviour = () => 'works';
    await world.until(() => world.log.join().includes('n3 is switched on'), 'a second "on"', 1000);
  });

  it('keeps the service until an acknowledgement, which leaves the machine off', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING });
    world.behaviour = ({ action }) => (action === 'reboot' ? 'late' : 'works');
    world.freeze(3);
    await world.until(() => !world.up.has(3), 'the power cut');
    expect(world.engine(2).obstacleToUnload).to.contain('chorale fence ack n3');
    await world.cluster.settled((await world.client(2)).acknowledge('n3'));
    await world.cluster.run(20_000);
    expect([words(), world.engine(2).obstacleToUnload]).to.deep.equal([['power reboot 3'], undefined]);
  });

  it('leaves a machine off that was acknowledged while its executor was cut off', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING, nodes: 5 });
    await world.cluster.run(3000);
    world.behaviour = () => 'fails';
    world.powerOff(5);
    await world.until(() => world.switches.length > 0, 'an attempt');
    world.cluster.partition([1], [2, 3, 4]);
    await world.cluster.run(4000);
    await world.cluster.settled((await world.client(2)).acknowledge('n5'));
    expect(world.engine(1).handoverStep).to.contain('power cycle of n5');
    world.cluster.partition([1, 2, 3, 4]);
    await world.cluster.run(4000);
    expect(world.engine(1).handoverStep).not.to.contain('n5');
  });

  it('leaves the lost machines off in a recovery whose survivor has restarted', async () => {
    const plugins = (id: number) => votequorumPlugins(id, {}, new Map([1, 2, 3].map((node) => [node, 1])));
    world = await FenceCluster.started({ ...PAIR, nodes: 3, plugins });
    const { cluster } = world;
    await cluster.run(3000);
    for (const id of world.ids) world.powerOff(id);
    world.start(1);
    await cluster.run(4000);
    const client = await world.client(1);
    const areOff = Promise.all(world.engine(1).status.nodes.map((node) => isCutOff(client, node)));
    expect(await cluster.settled(areOff)).to.deep.equal([false, true, true]);
    const { clock } = cluster.program(1);
    const pause = (ms: number) => new Promise<void>((resolve) => clock.timer(resolve).start(ms));
    const votes = new VotequorumClient(cluster.node(1).connect('votequorum'), { clock });
    await cluster.settled(votes.setExpectedVotes(1));
    await world.until(() => world.engine(1).status.quorate, 'quorum');
    await cluster.settled(acknowledgeVictims(client, [2, 3], 'a test', pause));
    await cluster.run(20_000);
    expect([words(), world.engine(1).mayStartWork]).to.deep.equal([[], true]);
  });

  it('keeps the time slots of two nodes when a manager repeats its request', async () => {
    world = new FenceCluster({ ...PAIR, daemon: { clean_start: '1' } });
    world.behaviour = ({ action }) => (action === 'reboot' ? 'fails' : 'works');
    world.start(1);
    for (let count = 0; count < 2; count++) {
      await world.cluster.run(5000);
      expect(world.engine(1).requestAbsent(2, 'a test')).to.equal(true);
      await reaches(2, 'victim');
      await reaches(2, 'outside');
    }
    const [first, second] = world.switches.filter(({ action }) => action === 'reboot');
    expect(second!.at - first!.at).to.be.closeTo(15_000, 100);
  });

  it('leaves the domain at a stop, although the device does not answer after a cancelled reboot', async () => {
    const fence = (id: number) => [methods([device('power', { port: `${id}`, delay: '30' })])];
    world = await FenceCluster.started({ parameters: QUICK_RING, fence });
    await world.cluster.run(3000);
    world.behaviour = () => 'hangs';
    world.freeze(3);
    await world.until(() => world.switches.length > 0, 'the agent');
    let isPrepared = false;
    void world.cluster
      .node(1)
      .host.prepareStop()
      .then(() => (isPrepared = true));
    await world.until(() => isPrepared, 'the handover', 60_000);
    expect(world.engine(2).status.nodes[0]!.state).to.equal('outside');
  });

  it('ends the loop of two nodes that boot before the agent of their reboot has ended', async () => {
    world = await FenceCluster.started(PAIR);
    world.behaviour = ({ action }) => (action === 'reboot' ? 'late' : 'works');
    world.cluster.partition([1], [2]);
    for (let seconds = 0; seconds < 90; seconds++) {
      await world.cluster.run(1000);
      world.start(...world.ids.filter((id) => !world.up.has(id)));
    }
    expect([words(), world.engine(2).mayStartWork]).to.deep.equal([['power reboot 2', 'power reboot 1'], true]);
  });

  it('starts one of two nodes alone whose attempts had timed out before its own power failed', async () => {
    world = await FenceCluster.started({ ...PAIR, daemon: { agent_timeout: '20' } });
    world.behaviour = ({ action }) => (action === 'reboot' ? 'hangs' : 'works');
    world.powerOff(2);
    await world.until(() => world.switches.length === 2, 'a second attempt', 90_000);
    await world.cluster.run(15_000);
    world.powerOff(1);
    world.behaviour = () => 'works';
    world.start(1);
    await world.until(() => world.engine(1).mayStartWork, 'work');
  });

  describe('one of two nodes that has fenced the other', () => {
    beforeEach(async () => {
      world = await FenceCluster.started(PAIR);
      world.freeze(2);
      await reaches(2, 'fenced');
      await world.cluster.run(1000);
    });

    it('waits after its crash, also across a restart, until the operator decides', async () => {
      for (const end of ['powerOff', 'shutDown'] as const) {
        await world[end](1);
        world.start(1);
        await world.cluster.run(90_000);
        expect(warningsOf(world.engine(1).status).join()).to.contain('work waits until n2 joins');
      }
      const client = await world.client(1);
      expect(await errorOf(client.fence(2, { since: new Date() }))).to.contain('behind a broken network');
      expect(world.switches).to.have.length(1);
      await world.cluster.settled(client.fence('n2'));
      await world.until(() => world.engine(1).mayStartWork, 'work', 1000);
    });

    it('starts alone after a graceful stop', async () => {
      await world.shutDown(1);
      world.start(1);
      await world.until(() => world.engine(1).mayStartWork, 'work', 90_000);
    });
  });
});
