import { expect } from 'chai';
import type { Outcome } from '../../../../core/features/management/engine/contract.js';
import { JOIN_TIMEOUT_MS } from '../../../../core/features/management/engine/coordinator.js';
import type { VotequorumEngine } from '../../../../core/services/votequorum/index.js';
import { seeds } from '../../../support/effort.js';
import { ManagedCluster } from './managed-cluster.js';
import { runMove, workloadOf, workloadPlugin } from './move-run.js';

describe('management: the waits of joins, removals and pushes', () => {
  let cluster: ManagedCluster;
  afterEach(() => cluster.sim.close());

  async function formed(size: number, prepare?: () => void): Promise<void> {
    cluster = new ManagedCluster(size);
    cluster.services = () => [workloadPlugin];
    prepare?.();
    cluster.start();
    await cluster.sim.formed(...cluster.running);
  }
  async function resultOf(work: Promise<Outcome | undefined>): Promise<string> {
    const outcome = await cluster.sim.settled(work);
    return outcome?.kind === 'applied' ? 'applied' : `${outcome?.kind}: ${outcome?.reason}`;
  }
  const remove = (at: number, nodeId: number) => cluster.request(at, { kind: 'remove', nodeId });

  it('completes changes whose reload forms a new ring, as it does for an unloaded service', async () => {
    await formed(3);
    const daemon = cluster.host(2).daemon!;
    const { install } = daemon;
    daemon.install = (version, done) => {
      cluster.sim
        .program(2)
        .clock.timer(() => cluster.sim.node(2).reform())
        .start(0);
      cluster.sim
        .program(2)
        .clock.timer(() => install(version, done))
        .start(500);
    };
    expect(await resultOf(remove(1, 3))).to.equal('applied');
    expect(await resultOf(cluster.admit(1, 'n4'))).to.equal('applied');
  });

  it('lets a catch-up take long, and undoes the join when it stalls', async () => {
    await formed(1);
    await resultOf(cluster.admit(1, 'n2'));
    cluster.start(2);
    const end = JOIN_TIMEOUT_MS + 10_000;
    workloadOf(cluster, 2).checkDeparture = () => ({
      catchingUp: [2],
      progress: Math.round(Math.min(end, cluster.sim.now)),
    });
    const joined = cluster.request(2, { kind: 'ready' });
    await cluster.sim.run(end);
    expect(cluster.host(2).daemon!.waitsFor).to.equal('n2 is catching up on workload');
    expect(await resultOf(joined)).to.match(/^refused: nothing has progressed.*n2 is catching up/);
    await cluster.sim.until(() => cluster.host(1).file!.nodes.length === 1, 'the end of the join');
    expect(cluster.losses).to.deep.equal([]);
  });

  it('removes the only voter after the join of its successor, which no command follows', async () => {
    await formed(1);
    await resultOf(cluster.admit(1, 'n2'));
    cluster.start(2);
    workloadOf(cluster, 2).checkDeparture = () => ({ catchingUp: [2] });
    await cluster.sim.run(2000);
    const removed = remove(2, 1);
    await cluster.sim.until(() => cluster.host(2).daemon!.waitsFor === 'n2 is still joining', 'the wait');
    workloadOf(cluster, 2).checkDeparture = () => ({});
    expect(await resultOf(removed)).to.equal('applied');
  });

  it('changes nothing if a service refuses a removal, or the command is interrupted', async () => {
    await formed(3);
    workloadOf(cluster, 2).checkDeparture = () => ({ obstacle: 'it needs node 3', isPermanent: true });
    expect(await resultOf(remove(1, 3))).to.equal('refused: workload: it needs node 3');
    workloadOf(cluster, 2).checkDeparture = () => ({});
    const removed = remove(1, 3);
    await cluster.sim.until(() => workloadOf(cluster, 3).isDrained, 'the drain');
    cluster.host(1).daemon!.interrupt();
    expect(await resultOf(removed)).to.include('interrupted');
    await cluster.sim.until(() => !workloadOf(cluster, 3).isDrained, 'the end of the drain');
    expect(cluster.installed).to.deep.equal([]);
  });

  it('refuses a push whose reload would end a forced quorum, and names the way out', async () => {
    await formed(2, () => (cluster.needsMajority = true));
    cluster.crash(2);
    await cluster.sim.formed(1);
    (cluster.sim.node(1).host.service('votequorum')!.engine as VotequorumEngine).useVotes(new Map([[1, 1]]), 1);
    expect(await resultOf(cluster.push(1, 'a', true))).to.match(/^refused: .*"chorale recover n1"/);
  });

  it('keeps a node from stopping during the trial of a file', async () => {
    await formed(3);
    const objects = (): boolean =>
      cluster.sim
        .node(1)
        .host.checkDeparture({ nodes: [3], kind: 'stop' })
        .some(({ service }) => service === 'management');
    const pushed = cluster.push(1, 'a');
    await cluster.sim.until(() => cluster.host(1).daemon!.inUse.version === 2, 'the trial');
    expect(objects()).to.equal(true);
    await resultOf(pushed);
    expect(objects()).to.equal(false);
  });
});

describe('management: a move to another host', () => {
  for (const seed of seeds(32)) {
    it(`seed ${seed}`, async () => expect((await runMove(seed)).violations).to.deep.equal([]));
  }
});
