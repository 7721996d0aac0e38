import { expect } from 'chai';
import { DEVICE_VOTES } from '../../../core/host/contract/roles.js';
import { maintenanceOf } from '../../../core/services/maintenance/contract.js';
import { maintenancePlugin } from '../../../core/services/maintenance/index.js';
import { CmanCluster } from './cluster.js';
import { runSlowDisk } from './slow-disk-run.js';

describe('cman: the planned stop of node 1, when node 2 needs a third vote', () => {
  let cluster: CmanCluster;
  const hostOf = (nodeId: number) => cluster.simulated.node(nodeId).host;
  const vote = async (nodeId: number, votes = 1): Promise<void> => {
    const client = cluster.client(nodeId);
    await cluster.settled(client.registerQuorumDevice('disk', votes).then(() => client.pollQuorumDevice(true)));
  };
  const durationOf = async (work: Promise<unknown>): Promise<number> => {
    const { now } = cluster.simulated;
    await cluster.settled(work);
    return cluster.simulated.now - now;
  };

  beforeEach(async () => {
    const keys = { 'quorum.expected_votes': 3, 'runtime.config.totem.token': 100_000 };
    cluster = await CmanCluster.formed([1, 2], keys, (nodeId) => [maintenancePlugin(() => hostOf(nodeId))]);
  });
  afterEach(() => cluster.simulated.close());

  it("waits for that node's disk, even if its own has unregistered", async () => {
    await vote(1);
    await cluster.settled(cluster.client(1).pollQuorumDevice(false));
    await cluster.settled(cluster.client(1).unregisterQuorumDevice());
    let hasStopped = false;
    const stop = hostOf(1)
      .prepareStop()
      .then(() => (hasStopped = true));
    await cluster.simulated.run(15_000);
    expect(hasStopped).to.equal(false);
    await vote(2);
    expect(await durationOf(stop)).to.be.below(1000);
  });

  it('gives up after 30 s, with a warning', async () => {
    await vote(1);
    expect(await durationOf(hostOf(1).prepareStop())).to.be.within(30_000, 31_000);
    expect(cluster.warnings.join()).to.include('Node 1 stops after waiting 30 s for the quorum disk');
  });

  it('waits longer for a disk with long cycles', async () => {
    expect((await runSlowDisk(1)).violations).to.deep.equal([]);
  });

  it('does not wait again for a node that joins meanwhile', async () => {
    cluster.simulated.close();
    const keys = { 'quorum.expected_votes': 5, 'runtime.config.totem.token': 100_000 };
    cluster = new CmanCluster([1, 2, 3], keys, {}, (nodeId) => [maintenancePlugin(() => hostOf(nodeId))]);
    cluster.simulated.start(1, 2);
    await cluster.simulated.formed(1, 2);
    await vote(1, 2);
    const stop = hostOf(1).prepareStop();
    await cluster.simulated.run(10_000);
    cluster.simulated.start(3);
    expect(await durationOf(stop)).to.be.within(20_000, 25_000);
  });

  it('waits although its own quorum provider has failed', async () => {
    await vote(1);
    Object.assign(hostOf(1).service('cman')!, { state: 'failed' });
    expect(
      hostOf(1)
        .service('cman')!
        .needsDeviceVotes({ nodes: [1], kind: 'stop' }),
    ).to.equal(true);
  });

  it('treats an exception of the quorum provider as a bug of that plugin', async () => {
    hostOf(1).engine(DEVICE_VOTES)!.needsDeviceVotes = () => {
      throw new Error('a bug');
    };
    // The simulator ends a run at a plugin's bug.
    const failure = await cluster.settled(hostOf(1).prepareStop()).catch(String);
    expect(failure).to.include('service cman is isolated on this node (1) for a bug in needsDeviceVotes');
  });

  it('expects no disk where there has been none', async () => {
    expect(await durationOf(hostOf(1).prepareStop())).to.be.below(4000);
  });

  it('does not wait for a drained node', async () => {
    for (const nodeId of [1, 2]) await vote(nodeId);
    const drained = new Promise((done) => maintenanceOf(hostOf(2))!.drain(2, 'stop', { waiting() {}, done }));
    expect(await cluster.settled(drained)).to.equal(undefined);
    expect(await durationOf(hostOf(1).prepareStop())).to.be.below(1000);
  });

  it('does not wait if its leave lowers the quorum', async () => {
    await vote(1);
    expect(await durationOf(cluster.client(1).leave({ isRemoved: true }))).to.be.below(1000);
  });
});
