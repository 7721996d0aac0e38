import { expect } from 'chai';
import { warningsOf } from '../../../plugins/fence/warnings.js';
import { QuorumDisk } from '../../core/host/authority/quorum-disk.js';
import { seeds } from '../../support/effort.js';
import { ScriptedDevice } from './scripted-device.js';
import { WatchdogCluster, deviceKeys } from './watchdog-cluster.js';
import { HISTORIES, historyOf, runWatchdogQuorum } from './watchdog-quorum-run.js';

const warnings = (world: WatchdogCluster): string => warningsOf(world.engine(1).status).join('\n');
const isQuorate = (world: WatchdogCluster, node: number): boolean => world.engine(node).status.quorate;

describe('fence: watchdogs under each quorum rule', () => {
  // Seed 12 has the model of corosync-qnetd, and 17 a quorum disk.
  for (const seed of seeds(2 * HISTORIES.length, [12, 17])) {
    it(`seed ${seed}: ${historyOf(seed)[0]}`, async () => {
      expect((await runWatchdogQuorum(seed)).violations).to.deep.equal([]);
    });
  }

  it('allows for a configured quorum disk before its program runs', async () => {
    const [without, running] = [new WatchdogCluster(2, 'disk'), new WatchdogCluster(2, 'disk')];
    await without.boot(1, 2);
    await running.bootWith((cluster) => new QuorumDisk(cluster, 1, 2));
    const [early, late] = [without, running].map((world) => world.engine(1).status.nodes[1]!.watchdogMs);
    expect(early).to.be.above(0).and.to.equal(late);
  });

  it('follows a shorter timeout, or a safe algorithm, only when the device has restarted', async () => {
    const world = new WatchdogCluster(2, deviceKeys('2nodelms'));
    const device = await world.bootWith((cluster) => new ScriptedDevice(cluster));
    const promisedMs = (): number => world.engine(2).status.nodes[0]!.watchdogMs;
    const restart = async (): Promise<void> => {
      for (const node of world.ids) device.start(node).catch(() => undefined);
      await world.pass(3000);
    };
    await world.setQuorumKey('device.net.algorithm', 'ffsplit');
    expect(warnings(world)).to.match(/the watchdog is not used.*"2nodelms".*restart corosync-qdevice/);
    await restart();
    expect(warnings(world)).to.equal('');
    const before = promisedMs();
    await world.setQuorumKey('device.timeout', 6000);
    expect(promisedMs()).to.equal(before);
    await restart();
    expect(promisedMs()).to.be.within(1, before - 1);
  });

  it('feeds the watchdog as soon as quorum returns', async () => {
    const world = new WatchdogCluster(2, deviceKeys('ffsplit', 2000));
    const { polls } = await world.bootWith((cluster) => new ScriptedDevice(cluster));
    const state = (): string => world.engine(1).status.watchdog.state;
    await world.shutDown(2);
    polls.set(1, 'no');
    await world.until(() => state() === 'expiring', 'the end of the grace time', 60_000);
    polls.set(1, 'yes');
    await world.until(() => isQuorate(world, 1), 'quorum');
    await world.cluster.run(2);
    expect(state()).to.equal('armed');
  });

  it('warns of a forced quorum, which needs an acknowledgement', async () => {
    const world = new WatchdogCluster(3, {});
    await world.boot(1);
    await world.setExpectedVotes(1, 1);
    await world.pass(40_000);
    expect(warnings(world)).to.contain('the expected votes were lowered to 1 at run time');
    expect(warnings(world)).to.contain('chorale fence ack n2');
    expect(world.active).to.deep.equal([]);
    for (const name of ['n2', 'n3']) await world.cluster.settled((await world.client(1)).acknowledge(name));
    await world.takeover(1, 2, 3);
    await world.pass(10_000);
    world.start(2, 3);
    await world.until(() => warnings(world) === '', 'the end of the warning');
  });

  const overlaps = [
    ['auto_tie_breaker', { auto_tie_breaker: 1 }],
    ['last_man_standing', { last_man_standing: 1, last_man_standing_window: 1000 }],
  ] as const;
  for (const [name, rule] of overlaps) {
    it(`refuses ${name} for four nodes, of which two pairs can stay quorate`, async () => {
      const world = new WatchdogCluster(4, rule);
      await world.boot(...world.ids);
      expect(warnings(world)).to.match(new RegExp(`the watchdog is not used.*${name}`));
      expect(warnings(world)).to.match(new RegExp(`two partitions can stay quorate.*${name}`));
      for (const sides of [
        [[1], [2, 3, 4]],
        [
          [1, 4],
          [2, 3],
        ],
      ]) {
        world.cluster.partition(...sides);
        await world.cluster.run(15_000);
      }
      expect([isQuorate(world, 1) || isQuorate(world, 4), isQuorate(world, 2)]).to.deep.equal([true, true]);
    });
  }
});
