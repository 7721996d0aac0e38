import { expect } from 'chai';
import type { Outcome } from '../../../../core/features/management/engine/contract.js';
import {
  JOIN_TIMEOUT_MS,
  STEP_TIMEOUT_MS,
  type Send,
} from '../../../../core/features/management/engine/coordinator.js';
import { Step } from '../../../../core/features/management/engine/messages.proto.js';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import { runManagement } from './management-run.js';
import { seeds } from '../../../support/effort.js';
import { ManagedCluster, activeNode } from './managed-cluster.js';

describe('management: changes of a simulated cluster', () => {
  let cluster: ManagedCluster;
  afterEach(() => cluster.sim.close());

  async function formed(size: number, prepare?: () => void): Promise<void> {
    cluster = new ManagedCluster(size);
    prepare?.();
    cluster.start();
    await cluster.sim.formed(...cluster.running);
  }
  async function down(...nodeIds: number[]): Promise<void> {
    for (const nodeId of nodeIds) cluster.crash(nodeId);
    await cluster.sim.formed(...cluster.running);
  }
  const textOf = (outcome: Outcome | undefined) =>
    outcome?.kind === 'applied' ? 'applied' : `${outcome?.kind}: ${outcome?.reason}`;
  const resultOf = async (work: Promise<Outcome | undefined>) => textOf(await cluster.sim.settled(work));
  const remove = (at: number, nodeId: number) => resultOf(cluster.request(at, { kind: 'remove', nodeId }));
  const votesAt = (nodeId: number) =>
    cluster
      .host(nodeId)
      .file!.nodes.map((node) => `${node.nodeId}:${node.votes}`)
      .join(' ');
  const labelsAt = (nodeId: number) => cluster.host(nodeId).daemon!.running.labels.join();

  it('grows from one node to two and back without a moment of lost quorum', async () => {
    await formed(1);
    expect(await resultOf(cluster.admit(1, 'n2'))).to.equal('applied');
    expect(votesAt(1)).to.equal('1:1 2:0');
    cluster.start(2);
    await cluster.sim.until(() => votesAt(1) === '1:1 2:1' && votesAt(2) === votesAt(1), 'the vote');
    expect(await remove(1, 1)).to.equal('applied');
    await cluster.sim.until(() => votesAt(2) === '2:1', 'the removal');
    expect([cluster.running, cluster.host(1).file, cluster.isQuorate(2)]).to.deep.equal([[2], undefined, true]);
    expect(cluster.losses).to.deep.equal([]);
  });

  it('keeps quorum and removes a host that dies on the ring before it has its vote', async () => {
    await formed(1);
    await resultOf(cluster.admit(1, 'n2'));
    cluster.host(2).trouble = 'prepare';
    cluster.start(2);
    await cluster.sim.formed(1, 2);
    await down(2);
    await cluster.sim.until(() => votesAt(1) === '1:1', 'the rollback', JOIN_TIMEOUT_MS + 1000);
    expect(cluster.losses).to.deep.equal([]);
  });

  it('completes a join whose sponsor has died', async () => {
    await formed(3);
    await resultOf(cluster.admit(1, 'n4'));
    await down(1);
    cluster.start(4);
    await cluster.sim.until(() => votesAt(2) === '1:1 2:1 3:1 4:1', 'the vote');
  });

  it('takes two simultaneous joins in turn', async () => {
    await formed(2);
    for (const sponsor of [1, 2]) void cluster.admit(sponsor, `via ${sponsor}`).then(() => cluster.start());
    await cluster.sim.until(() => votesAt(1) === '1:1 2:1 3:1 4:1', 'both votes');
    for (const { nodes } of cluster.installed) expect(nodes.filter(({ votes }) => votes === 0)).to.have.length.below(2);
  });

  it('refuses changes while a node is down, and updates it after a push that allows that', async () => {
    await formed(3);
    await down(3);
    expect(await resultOf(cluster.push(1, 'a'))).to.match(/^refused: n3 is down.*--allow-down/);
    expect(await resultOf(cluster.admit(1, 'n4'))).to.match(/^refused: n3 is down/);
    expect(await remove(1, 2)).to.match(/^refused: the cluster would lose quorum, with 1 of 2 votes/);
    expect(cluster.installed).to.deep.equal([]);
    expect(await resultOf(cluster.push(1, 'a', true))).to.equal('applied');
    cluster.start(3);
    await cluster.sim.until(() => labelsAt(3) === 'a', 'the update');
  });

  it('waits for a member for as long as its validator runs', async () => {
    await formed(3);
    await cluster.sim.run(100);
    cluster.host(3).trouble = 'hangs';
    const pushed = cluster.push(1, 'a');
    for (let waited = 0; waited < 2 * STEP_TIMEOUT_MS; waited += 3000) {
      await cluster.sim.run(3000);
      cluster.host(3).daemon!.checking();
    }
    cluster.host(3).trouble = undefined;
    expect(await resultOf(pushed)).to.equal('applied');
  });

  for (const [trouble, reason] of [
    ['prepare', 'the disk is full'],
    ['hangs', 'no answer'],
  ] as const) {
    it(`changes no node if one fails with "${reason}", and can still remove that one`, async () => {
      await formed(3);
      await cluster.sim.run(100);
      cluster.host(3).trouble = trouble;
      expect(await resultOf(cluster.push(1, 'a'))).to.include(`refused: n3: ${reason}`);
      expect(cluster.installed).to.deep.equal([]);
      expect(await remove(2, 3)).to.equal('applied');
      expect([votesAt(1), votesAt(2), cluster.running]).to.deep.equal(['1:1 2:1', '1:1 2:1', [1, 2]]);
    });
  }

  it('reports a node that fails after the commit, which then retries', async () => {
    await formed(3);
    cluster.host(2).trouble = 'install';
    expect(await resultOf(cluster.push(1, 'a'))).to.match(
      /^unconfirmed: version 2 .*committed[^]*n2: the rename failed/,
    );
    await cluster.sim.run(1000);
    const warnings = () =>
      pluginViews([cluster.sim.node(2).host.service('management')!]).flatMap((view) => view.warnings);
    expect(warnings().join()).to.match(/has an old configuration.*the rename failed/);
    cluster.host(2).trouble = undefined;
    await cluster.sim.until(() => labelsAt(2) === 'a', 'the retry');
    await cluster.sim.until(() => warnings().length === 0, 'the end of the warning');
  });

  it('ends on one file after a push on each side of a two_node cluster', async () => {
    await formed(2, () => (cluster.hasTwoNode = true));
    for (const round of [1, 2, 3]) {
      cluster.sim.partition([1], [2]);
      await cluster.sim.until(() => [1, 2].every((id) => cluster.sim.node(id).members.length === 1), 'the split');
      for (const id of [1, 2]) expect(await resultOf(cluster.push(id, `${round}.${id}`, true))).to.equal('applied');
      cluster.sim.partition();
      await cluster.sim.until(() => labelsAt(1) === labelsAt(2), 'one file');
    }
  });

  it('confirms a push on a later ring', async () => {
    await formed(3);
    await down(3);
    const { coordinator } = cluster.sim.node(1).host.service('management')!.engine as unknown as {
      coordinator: { send: Send };
    };
    const { send } = coordinator;
    coordinator.send = (step, fields) => {
      if (step === Step.COMMIT) cluster.host(2).trouble = 'hangs';
      send(step, fields);
    };
    const outcome = cluster.push(1, 'a', true);
    await cluster.sim.until(() => cluster.host(1).daemon!.inUse.version === 2, 'the commit');
    cluster.start(3);
    await cluster.sim.formed(1, 2, 3);
    cluster.host(2).trouble = undefined;
    expect(await resultOf(outcome)).to.equal('applied');
    expect(labelsAt(2)).to.equal('a');
  });

  it('does not promise a change that no node has applied, because one died after its vote', async () => {
    await formed(3);
    const { coordinator } = cluster.sim.node(1).host.service('management')!.engine as unknown as {
      coordinator: { send: Send };
    };
    const { send } = coordinator;
    coordinator.send = (step, fields) => {
      if (step === Step.COMMIT) cluster.crash(3);
      send(step, fields);
    };
    const result = await resultOf(cluster.push(1, 'a'));
    coordinator.send = send;
    await cluster.sim.run(10_000);
    expect([labelsAt(1), labelsAt(2)]).to.deep.equal(['', '']);
    expect(result).to.match(/^refused: n3 is down/);
    expect(result).not.to.include('was committed');
    cluster.start();
    await cluster.sim.formed(1, 2, 3);
    expect(await resultOf(cluster.push(1, 'a'))).to.equal('applied');
  });

  for (const [network, what] of [
    [-1, 'all nodes'],
    [-3, 'one node'],
  ] as const) {
    it(`returns from a file that separates ${what}, also across a crash`, async () => {
      await formed(3);
      const outcome = cluster.push(1, 'a', false, { network });
      await cluster.sim.run(1000);
      cluster.crash(2);
      cluster.start();
      expect(await resultOf(outcome)).to.match(/^reverted: no quorate ring/);
      expect(cluster.installed).to.deep.equal([]);
      expect(await resultOf(cluster.push(3, 'b'))).to.equal('applied');
    });
  }

  it('returns to the previous votes if one node cannot reload', async () => {
    await formed(3);
    cluster.host(2).trouble = 'reload';
    const nodes = [1, 2, 3, 4].map(activeNode);
    expect(await resultOf(cluster.push(1, 'a', false, { nodes }))).to.equal('reverted: n2: the port is in use');
    await down(3);
    expect([cluster.installed, cluster.isQuorate(1)]).to.deep.equal([[], true]);
  });

  for (const size of [2, 3, 4]) {
    it(`reunites ${size} nodes after a power failure that left one on another network`, async () => {
      await formed(size);
      void cluster.push(1, 'a', false, { network: 1 });
      while (cluster.installed.length === 0) await cluster.sim.run(0.02);
      for (const nodeId of cluster.running) cluster.crash(nodeId);
      expect(cluster.installed).to.have.length(1);
      cluster.start();
      const isDone = (nodeId: number) => labelsAt(nodeId) === 'a' && cluster.host(nodeId).alternates!.length === 0;
      await cluster.sim.until(() => cluster.running.every(isDone), 'one file', 60_000);
      await cluster.sim.formed(...cluster.running);
    });
  }

  it('applies a push whose ring ends when the first node has the commit', async () => {
    await formed(4);
    const outcome = cluster.push(1, 'a');
    const isOnTrial = (nodeId: number) =>
      (cluster.sim.node(nodeId).host.service('management')!.engine as { trial?: unknown }).trial !== undefined;
    while (!cluster.running.some(isOnTrial)) await cluster.sim.run(0.02);
    expect(cluster.running.every(isOnTrial)).to.equal(false);
    for (const nodeId of cluster.running) cluster.sim.node(nodeId).reform();
    expect(await resultOf(outcome)).to.equal('applied');
  });

  it('refuses to remove a node on which Pacemaker runs', async () => {
    await formed(3);
    cluster.host(3).isInUse = true;
    expect(await remove(1, 3)).to.include('refused: n3: Pacemaker');
    expect(cluster.installed).to.deep.equal([]);
  });

  it('ends on one ring if a dead node returns after its removal was interrupted', async () => {
    await formed(4);
    await down(4);
    void cluster.request(1, { kind: 'remove', nodeId: 4 });
    const isDeletedAt = (nodeId: number): boolean => cluster.host(nodeId).file!.nodes.length === 3;
    while (![1, 2, 3].some(isDeletedAt)) await cluster.sim.run(0.05);
    const behind = [1, 2, 3].filter((nodeId) => !isDeletedAt(nodeId));
    expect(behind).to.have.length(2);
    for (const nodeId of behind) cluster.crash(nodeId);
    cluster.sim.partition([...behind, 4]);
    cluster.start();
    await cluster.sim.run(5000);
    cluster.sim.partition();
    await cluster.sim.formed(1, 2, 3);
    await cluster.sim.until(() => [1, 2, 3].every(isDeletedAt), 'the removal');
  });

  it('removes dead nodes one after another', async () => {
    await formed(5);
    await down(4, 5);
    expect([await remove(1, 5), await remove(2, 4)]).to.deep.equal(['applied', 'applied']);
    await down(3);
    expect([votesAt(1), cluster.isQuorate(1)]).to.deep.equal(['1:1 2:1 3:1', true]);
  });

  it('keeps quorum when a host joins with the id of a node that left a larger cluster', async () => {
    await formed(3);
    await remove(1, 3);
    await resultOf(cluster.admit(1, 'new'));
    await remove(2, 1);
    cluster.start(3);
    await cluster.sim.until(() => votesAt(2) === '2:1 3:1', 'the vote');
    expect(cluster.losses).to.deep.equal([]);
  });

  it('refuses a pushed nodelist that removes a node, moves two votes or costs quorum, and the removal of the last node', async () => {
    await formed(1);
    const push = (...nodeIds: number[]) => resultOf(cluster.push(1, 'a', false, { nodes: nodeIds.map(activeNode) }));
    expect(await push(2)).to.include('the file lacks n1');
    expect(await push(1, 2, 3)).to.include('adds or removes 2 votes');
    expect(await push(1, 2)).to.include('would lose quorum');
    expect(await remove(1, 1)).to.include('n1 is the last node');
    expect(cluster.installed).to.deep.equal([]);
  });

  for (const [program, text] of [
    ['corosync', 'n3 runs Corosync'],
    ['unmanaged', 'n3 was started without'],
  ] as const) {
    it(`refuses with "${text}"`, async () => {
      await formed(3, () => (cluster.host(3).program = program));
      const results = [
        await resultOf(cluster.push(1, 'a')),
        await resultOf(cluster.admit(1, 'n4')),
        await remove(1, 2),
      ];
      for (const result of results) expect(result).to.include(`refused: ${text}`);
    });
  }
});

describe('management: random changes and faults', () => {
  for (const seed of seeds(96)) {
    it(`seed ${seed}`, async () => expect((await runManagement(seed)).violations).to.deep.equal([]));
  }
});
