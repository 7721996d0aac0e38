import { expect } from 'chai';
import { KNOWN_GROUPS } from '../../../../core/base/known-groups.js';
import { openCpg } from '../../../../core/services/cpg/client/index.js';
import { connect, type Hold } from '../../../../core/features/coordination/client/index.js';
import { acceptLoss } from '../../../../core/daemon/accept-loss.js';
import { definePlugin, type PluginContext } from '../../../../core/host/contract/plugin.js';
import { openFence } from '../../../../plugins/fence/client.js';
import { CLUSTER_CONF, FENCE_SERVICE, POWER_SWITCH, TWO_NODE, WatchedCluster, fileOf } from './pair-cluster.js';

/** Longer than a failure's detection, a fencing and a lease. */
const FAILOVER_MS = 20_000;
const ORDERS = [
  [1, 2],
  [2, 1],
] as const;
const FENCED = fileOf(2, TWO_NODE, FENCE_SERVICE, POWER_SWITCH);
const UNFENCED = { two_node: fileOf(2, TWO_NODE), "cman's two_node": CLUSTER_CONF, 'no provider': fileOf(2) };

describe('the authority', () => {
  let cluster: WatchedCluster;
  afterEach(() => cluster.simulated.close());

  async function form(...options: Parameters<typeof WatchedCluster.form>): Promise<void> {
    cluster = await WatchedCluster.form(...options);
    expect(await cluster.write(1)).to.equal(true);
  }

  async function expectOnly(node: number): Promise<void> {
    await cluster.run(FAILOVER_MS);
    expect(cluster.deciding).to.deep.equal([node]);
    expect([cluster.authority(node).mayTakeOver(), await cluster.write(node)]).to.deep.equal([true, true]);
  }

  async function expectWait(node: number, cause: string): Promise<void> {
    await cluster.run(FAILOVER_MS);
    expect(cluster.authority(node).obstacle).to.include(cause);
    expect(cluster.log.filter((line) => line.includes(cause))).to.have.length.above(0);
    expect([cluster.authority(node).mayDecide, await cluster.write(node)]).to.deep.equal([false, false]);
  }

  const expectNoLoss = async (): Promise<unknown> => expect(await cluster.lostWrites()).to.deep.equal([]);

  for (const [name, file] of Object.entries({ ...UNFENCED, 'two_node and fencing': FENCED })) {
    for (const [lost, survivor] of ORDERS) {
      it(`of a pair with ${name} passes to node ${survivor} at a planned stop, and when a daemon is killed`, async () => {
        await form(file, survivor);
        await cluster.simulated.leave(lost);
        await expectOnly(survivor);
        await cluster.heal();
        cluster.simulated.crash(lost);
        await cluster.run(1000);
        expect(cluster.deciding).to.deep.equal([survivor]);
        await expectOnly(survivor);
        await expectNoLoss();
      });
    }
  }

  for (const [name, file] of Object.entries(UNFENCED)) {
    describe(`of a pair with ${name} and no fencer`, () => {
      it('stays with the lower id in a split', async () => {
        await form(file, 2);
        cluster.simulated.partition([1], [2]);
        await expectOnly(1);
        await expectWait(2, 'chorale fence ack 1');
        expect(cluster.authority(2).mayAct).to.equal(false);
        expect(cluster.log.join('\n')).not.to.include('this node has no quorum');
        await expectNoLoss();
      });

      it("passes to the higher id on the operator's word", async () => {
        await form(file);
        expect(cluster.authority(2).acknowledge(1)).to.equal('it is on the ring');
        cluster.simulated.powerOff(1);
        await expectWait(2, 'chorale fence ack 1');
        expect(cluster.authority(2).acknowledge(1)).to.equal(undefined);
        await expectOnly(2);
        await expectNoLoss();
      });

      it('is not with the lower id if that returns apart after the operator has given it up', async () => {
        await form(file.replace('two_node: 1', 'two_node: 1\nwait_for_all: 0'));
        const { simulated } = cluster;
        simulated.partition([1], [2]);
        await cluster.run(FAILOVER_MS);
        expect(cluster.deciding).to.deep.equal([1]);
        simulated.powerOff(1);
        cluster.authority(2).acknowledge(1);
        await expectOnly(2);
        await simulated.start(1);
        await expectWait(1, 'chorale fence ack 2');
        await expectNoLoss();
      });

      it('loses nothing if the lower id leaves the other one out early, and is killed', async () => {
        await form(file);
        const { simulated } = cluster;
        simulated.pause(2);
        simulated.node(1).reform();
        await simulated.formed(1);
        await simulated.run(20);
        await cluster.write(1, 50);
        simulated.crash(1);
        simulated.resume(2);
        await cluster.run(FAILOVER_MS);
        await cluster.write(2);
        await expectNoLoss();
      });

      it('takes no exit for a proof that it has seen only after a pause', async () => {
        await form(file);
        cluster.simulated.pause(2);
        await cluster.simulated.run(FAILOVER_MS);
        expect(await cluster.write(1)).to.equal(true);
        cluster.simulated.crash(1);
        cluster.simulated.resume(2);
        await expectWait(2, 'chorale fence ack 1');
        await expectNoLoss();
      });
    });
  }

  for (const [restarted, other] of ORDERS) {
    it(`makes node ${restarted} wait if it returns alone after a crash, until the loss is accepted`, async () => {
      await form(fileOf(2));
      cluster.simulated.crash(restarted);
      await expectOnly(other);
      cluster.simulated.powerOff(other);
      await cluster.simulated.start(restarted);
      await cluster.run(3000);
      cluster.authority(restarted).acknowledge(other);
      await expectWait(restarted, 'chorale accept-loss');
      await cluster.simulated.settled(acceptLoss(cluster.simulated.node(restarted).host, 'coordination'));
      await expectOnly(restarted);
    });

    it(`lets node ${restarted} restart alone if it was the last to stop`, async () => {
      await form(fileOf(2));
      await cluster.simulated.leave(other);
      await cluster.run(2000);
      await cluster.simulated.leave(restarted);
      await cluster.simulated.start(restarted);
      await expectOnly(restarted);
    });
  }

  for (const when of ['before', 'after']) {
    it(`returns to the lower id at each restart, once the operator has said ${when} the first that the other node is off`, async () => {
      await form(fileOf(2));
      const { simulated } = cluster;
      const restart = async (): Promise<void> => {
        await cluster.run(1000);
        await simulated.leave(1);
        await simulated.start(1);
        await cluster.run(3000);
      };
      simulated.powerOff(2);
      await expectOnly(1);
      if (when === 'after') await restart();
      cluster.authority(1).acknowledge(2);
      await restart();
      await expectOnly(1);
      await expectNoLoss();
    });
  }

  it('names a remedy that works to the higher id, if it is cut off again before it has fetched the changes that it missed', async () => {
    await form(fileOf(2));
    const { simulated } = cluster;
    simulated.partition([1], [2]);
    await cluster.run(5000);
    expect(await cluster.write(1)).to.equal(true);
    simulated.partition();
    const replica = simulated.node(2).host.service('coordination')!.durability!;
    // The catch-up is shorter than the interval of `until`.
    for (const end = simulated.now + 1000; replica.status.state === 'unavailable' && simulated.now < end;)
      await simulated.run(0.05);
    simulated.powerOff(1);
    await expectWait(2, 'chorale accept-loss');
    await simulated.settled(acceptLoss(simulated.node(2).host, 'coordination'));
    await expectOnly(2);
  });

  it('waits on the first node of a new pair, whose disk might be a replacement, until the operator says otherwise', async () => {
    cluster = await WatchedCluster.create(fileOf(2));
    cluster.simulated.partition([1], [2]);
    await cluster.simulated.start();
    await expectWait(1, 'cannot tell a new pair');
    await cluster.simulated.settled(acceptLoss(cluster.simulated.node(1).host, 'coordination'));
    await expectOnly(1);
    await expectNoLoss();
  });

  it('follows the same rule without the coordination service', async () => {
    cluster = await WatchedCluster.form(fileOf(2, TWO_NODE, 'system {\ncoordination: no\n}\n'));
    cluster.simulated.partition([1], [2]);
    await cluster.run(FAILOVER_MS);
    expect(cluster.deciding).to.deep.equal([1]);
    await cluster.heal();
    cluster.simulated.crash(1);
    await cluster.run(1000);
    expect(cluster.deciding).to.deep.equal([2]);
  });

  it('does not fall back on the quorum flag where the coordination service has failed', async () => {
    await form(fileOf(2, TWO_NODE));
    const { simulated } = cluster;
    const fail = (): never => {
      throw new Error('a bug');
    };
    simulated.node(2).host.service('coordination')!.runCallback('a test', fail);
    // The simulator would end the run at this bug.
    Reflect.set(simulated, 'firstProblem', undefined);
    await cluster.run(3000);
    simulated.partition([1], [2]);
    await cluster.run(FAILOVER_MS);
    expect(cluster.deciding).to.deep.equal([1]);
  });

  it('passes to the node with fewer votes', async () => {
    await form(fileOf(2, TWO_NODE).replace('nodeid: 1', 'nodeid: 1\nquorum_votes: 2'));
    cluster.simulated.crash(1);
    await expectOnly(2);
  });

  it('issues no revision twice when the operator gives up a node that has gone on alone', async () => {
    await form(fileOf(2));
    const revisionOn = async (node: number): Promise<number> => {
      const written = connect(cluster.simulated.program(node)).then(({ map }) => map.set('counter', node));
      return (await cluster.simulated.settled(written)).revision;
    };
    cluster.simulated.partition([1], [2]);
    await cluster.run(FAILOVER_MS);
    for (let count = 0; count < 10; count++) await revisionOn(1);
    const last = await revisionOn(1);
    cluster.simulated.powerOff(1);
    cluster.authority(2).acknowledge(1);
    await expectOnly(2);
    expect(await revisionOn(2)).to.be.above(last);
    await expectNoLoss();
  });

  it('takes an acknowledgement through a fence service without devices', async () => {
    await form(fileOf(2, TWO_NODE, FENCE_SERVICE));
    cluster.simulated.powerOff(1);
    await expectWait(2, 'chorale fence ack 1');
    await cluster.simulated.settled(openFence(cluster.simulated.program(2)).then((fence) => fence.acknowledge(1)));
    await expectOnly(2);
  });

  describe('of a pair with fencing', () => {
    for (const [lost, survivor] of ORDERS) {
      it(`passes to node ${survivor} only after the fencing, and its holder keeps the lock meanwhile`, async () => {
        await form(FENCED, lost);
        const { simulated } = cluster;
        const client = await simulated.settled(connect(simulated.program(survivor)));
        const hold = await simulated.settled(
          new Promise<Hold>((resolve) => {
            client.lead('leader', (one) => new Promise(() => resolve(one))).catch(() => undefined);
          }),
        );
        cluster.hasSwitch = false;
        simulated.powerOff(lost);
        await expectWait(survivor, `waiting for node ${lost} (n${lost}) to be fenced`);
        expect(cluster.authority(survivor).mayAct).to.equal(true);
        cluster.hasSwitch = true;
        await expectOnly(survivor);
        expect(hold.signal.aborted).to.equal(false);
        await expectNoLoss();
      });
    }

    it('goes to neither half while the switch is out of reach', async () => {
      await form(FENCED);
      cluster.hasSwitch = false;
      cluster.simulated.partition([1], [2]);
      await expectWait(1, 'waiting for node 2 (n2) to be fenced');
      await expectWait(2, 'waiting for node 1 (n1) to be fenced');
      await expectNoLoss();
    });
  });

  for (const [lost, survivor] of ORDERS) {
    it(`passes to node ${survivor} when Pacemaker has fenced the other one since it left`, async () => {
      await form(fileOf(2, TWO_NODE));
      const { simulated } = cluster;
      const context = contextOf(survivor);
      const wallClock = (): string => new Date(Number(context.machine.epochNs() / 1_000_000n)).toUTCString();
      let lastFencing = wallClock().replace(' GMT', '');
      const calls = new Set<string>();
      simulated.machine(survivor).install('stonith_admin', (program) => {
        calls.add(program.command.arguments!.join(' '));
        program.print(`Node ${lost} last fenced at: ${lastFencing}\n`);
        program.exit(0);
      });
      for (const node of [1, 2])
        await simulated.settled(openCpg(simulated.program(node)).then((cpg) => cpg.join(KNOWN_GROUPS.pacemakerFencer)));
      await cluster.run(5000);
      simulated.powerOff(lost);
      await expectWait(survivor, `waiting for node ${lost} (n${lost}) to be fenced`);
      lastFencing = wallClock().replace(' GMT', '');
      await expectOnly(survivor);
      expect([...calls]).to.deep.equal([`--last ${lost} --as-node-id`]);
    });
  }

  /** Loads a plugin of a user, and returns its context. */
  function contextOf(node: number): PluginContext {
    let found: PluginContext;
    const service = { id: 55, name: 'probe' };
    const create = (context: PluginContext) => {
      found = context;
      return { ...service, priority: 60, version: 0, messages: [] };
    };
    const plugin = definePlugin({ name: 'probe', version: '1', sdk: 1, service, create });
    cluster.simulated.node(node).host.load([{ plugin }]);
    return found!;
  }

  const SPLITS = [
    ['three nodes without a provider', fileOf(3), [2, 3], [1]],
    ['five nodes without a provider', fileOf(5), [1, 4, 5], [2, 3]],
    ['an unfenced pair', fileOf(2, TWO_NODE), [1], [2]],
    ['a pair whose fencing fails', FENCED, [], [1], [2]],
  ] as const;
  for (const [name, file, winners, ...losers] of SPLITS) {
    it(`is what a user's plugin reads as quorum, and follows, in a split of ${name}`, async () => {
      await form(file);
      const { simulated } = cluster;
      const quorate = new Map<number, boolean>();
      for (const node of simulated.nodeIds) {
        const { quorum, cluster: view } = contextOf(node);
        quorate.set(node, quorum.quorate);
        view!.followQuorum(() => quorate.set(node, quorum.quorate));
      }
      await cluster.run(2000);
      cluster.hasSwitch = false;
      simulated.partition(...[winners, ...losers].map((side) => [...side]));
      await cluster.run(FAILOVER_MS);
      expect(simulated.nodeIds.filter((node) => quorate.get(node))).to.deep.equal(winners);
      await cluster.heal();
      expect([...quorate.values()]).not.to.include(false);
    });
  }

  it('lets a majority take over only after the lease of a paused node has ended', async () => {
    await form(fileOf(3));
    const { simulated } = cluster;
    const { confirmedAt, lengthMs } = cluster.authority(3).lease;
    const leftMs = confirmedAt + lengthMs - simulated.program(3).clock.now();
    const pausedAt = simulated.now;
    simulated.pause(3);
    await simulated.formed(1, 2);
    expect([cluster.authority(1).mayDecide, cluster.authority(1).mayTakeOver()]).to.deep.equal([true, false]);
    await simulated.until(() => cluster.authority(1).mayTakeOver(), 'the end of the lease');
    expect(simulated.now - pausedAt).to.be.within(leftMs, 2 * lengthMs);
  });

  for (const sections of [[], ['quorum {\nprovider: corosync_votequorum\n}\n']]) {
    it(`belongs to a single node ${sections.length > 0 ? 'with' : 'without'} a provider, also after a crash`, async () => {
      await form(fileOf(1, ...sections));
      cluster.simulated.powerOff(1);
      await cluster.simulated.start(1);
      await expectOnly(1);
    });
  }
});
