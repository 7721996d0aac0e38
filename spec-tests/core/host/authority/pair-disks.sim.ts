import { expect } from 'chai';
import type { DiskTrouble } from '../../../../core/sdk/testing/sim-disk.js';
import { FENCE_SERVICE, POWER_SWITCH, TWO_NODE, WORK_SERVICES, WatchedCluster, fileOf } from './pair-cluster.js';

const FAILOVER_MS = 15_000;
const UNFENCED = fileOf(2, WORK_SERVICES);
const FENCED = fileOf(2, TWO_NODE, FENCE_SERVICE, POWER_SWITCH, WORK_SERVICES);

describe('a pair with a full disk', () => {
  let cluster: WatchedCluster;
  afterEach(() => cluster.simulated.close());

  const setDisk = (node: number, trouble?: DiskTrouble): void => void (cluster.simulated.disk(node).trouble = trouble);

  /** @param isNoticed a write fails on the full disk, so that the other node becomes the only voter */
  async function form(file: string, full: number, isNoticed: boolean, trouble: DiskTrouble = 'full'): Promise<void> {
    cluster = await WatchedCluster.form(file, 3 - full);
    expect([cluster.copies.length, await cluster.write(1)]).to.deep.equal([1, true]);
    setDisk(full, trouble);
    if (!isNoticed) return;
    expect(await cluster.write(full, 20_000)).to.equal(true);
    await cluster.run(1000);
  }

  async function expectWorkOn(node: number): Promise<void> {
    const lock = cluster.lock(node);
    const hasWork = (): boolean =>
      lock.isHeld && [cluster.deciding, cluster.copies].every((one) => `${one}` === `${node}`);
    for (let waitedMs = 0; waitedMs < FAILOVER_MS && !hasWork(); waitedMs += 500) await cluster.run(500);
    expect([cluster.deciding, cluster.copies, lock.isHeld]).to.deep.equal([[node], [node], true]);
  }

  async function expectNoLoss(): Promise<void> {
    for (const node of [1, 2]) setDisk(node);
    expect(await cluster.lostWrites()).to.deep.equal([]);
    expect([cluster.deciding, cluster.copies.length]).to.deep.equal([[1, 2], 1]);
  }

  for (const isNoticed of [false, true]) {
    describe(isNoticed ? 'that has left the voters' : 'that no write has met', () => {
      for (const [how, file, survivor, lose] of [
        ['a planned stop', UNFENCED, 2, () => cluster.simulated.leave(1)],
        ['a killed daemon', UNFENCED, 2, () => cluster.simulated.crash(1)],
        ['a fencing', FENCED, 2, () => cluster.simulated.powerOff(1)],
        ['the loss of the higher id', UNFENCED, 1, () => cluster.simulated.powerOff(2)],
      ] as const) {
        it(`fails over after ${how}, and the lost node waits if it returns apart`, async () => {
          await form(file, survivor, isNoticed);
          await lose();
          await expectWorkOn(survivor);
          expect(await cluster.write(survivor)).to.equal(false);
          cluster.hasSwitch = false;
          cluster.simulated.partition([1], [2]);
          await cluster.simulated.start();
          await cluster.run(5000);
          expect([cluster.deciding, cluster.copies]).to.deep.equal([[survivor], [survivor]]);
          await expectNoLoss();
        });
      }

      it("waits for the operator's word as with a working disk, and goes on with it", async () => {
        await form(UNFENCED, 2, isNoticed);
        cluster.simulated.powerOff(1);
        await cluster.run(FAILOVER_MS);
        expect(cluster.deciding).to.deep.equal([]);
        expect(cluster.authority(2).obstacle).to.include('chorale fence ack 1');
        cluster.authority(2).acknowledge(1);
        await expectWorkOn(2);
        await expectNoLoss();
      });
    });
  }

  it('names the disk as the reason why the map waits', async () => {
    await form(UNFENCED, 2, false);
    cluster.simulated.crash(1);
    await expectWorkOn(2);
    const { text } = cluster.simulated.node(2).host.service('coordination')!.durability!.status;
    expect(text).to.equal('the disk is full, failing or slow on node 2 (n2); free or repair it');
    setDisk(2);
    await cluster.run(3000);
    expect(await cluster.write(2)).to.equal(true);
  });

  it('lets only the lower id act in a split, although the other node has the only working disk', async () => {
    await form(UNFENCED, 1, true);
    cluster.simulated.partition([1], [2]);
    await expectWorkOn(1);
    expect(await cluster.write(2)).to.equal(false);
    await expectNoLoss();
  });

  it('keeps the authority where it is while both disks are full, and passes it on', async () => {
    await form(UNFENCED, 2, false);
    setDisk(1, 'full');
    cluster.simulated.crash(1);
    await expectWorkOn(2);
    await cluster.simulated.start(1);
    await cluster.run(5000);
    expect(cluster.copies).to.deep.equal([2]);
    expect(cluster.deciding).to.include(2);
    await expectNoLoss();
  });

  it('passes the authority to a node whose disk hangs', async () => {
    await form(UNFENCED, 2, true, 'hangs');
    cluster.simulated.crash(1);
    await cluster.run(3000);
    expect(cluster.deciding).to.deep.equal([2]);
  });
});
