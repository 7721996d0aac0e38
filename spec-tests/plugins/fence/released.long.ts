import { expect } from 'chai';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';
import { SUPPORTED_RELEASES } from '../../system/released/releases.js';
import { NODES, PoweredCluster } from './powered-cluster.js';

/** The work can run on the nodes 1 and 2. */
const otherThan = (node: number): number => 3 - node;

for (const { version, commit } of SUPPORTED_RELEASES)
  describe(`fence: real daemons beside release ${version} (${commit})`, function () {
    testRelease(this, commit);
  });

function testRelease(suite: Mocha.Suite, commit: string): void {
  suite.timeout(600_000);
  needsReleases(commit);
  let cluster: PoweredCluster;
  let old: Set<number>;

  async function start(...nodes: number[]): Promise<void> {
    for (const node of nodes) cluster.start(node, old.has(node) ? releasedDaemon(commit) : undefined);
    await cluster.agreesOn(() => 'member');
  }

  async function begin(oldNodes: readonly number[]): Promise<void> {
    cluster = await PoweredCluster.make();
    old = new Set(oldNodes);
    await start(...NODES);
    await cluster.command(1, 'rgmanager', 'enable', 'web', 'n1');
    await cluster.runsOn(1);
  }

  async function failOver(owner: number): Promise<void> {
    await cluster.hangUntilFenced(owner);
    await cluster.runsOn(otherThan(owner));
    await cluster.agreesOn((node) => (node === owner ? 'fenced' : 'member'));
  }

  afterEach(function () {
    if (this.currentTest?.state === 'failed') console.log(cluster.events, cluster.logs);
    return cluster.close();
  });

  // The lowest node runs the agents, so each release has that role in one of the cases.
  for (const drains of [true, false]) {
    const order = drains ? NODES : NODES.toReversed();
    it(`a rolling upgrade of ${order.join(', ')} ${drains ? 'with' : 'without'} drains fences nobody, and keeps one copy`, async () => {
      await begin(NODES);
      let owner = 1;
      for (const node of order) {
        if (drains) await cluster.command(node, 'node', 'drain');
        await cluster.stop(node);
        if (node === owner) owner = otherThan(node);
        await cluster.runsOn(owner);
        await cluster.agreesOn((each) => (each === node ? 'outside' : 'member'));
        old.delete(node);
        await start(node);
      }
      await cluster.runsOn(owner);
      expect(cluster.events).to.deep.equal([]);

      await failOver(owner);
      expect(cluster.events).to.deep.equal([`fenced n${owner}`]);
    });
  }

  for (const oldNodes of [[1], [2, 3]]) {
    it(`the work fails over in each direction after the fencing, with the release on ${oldNodes.join(' and ')}`, async () => {
      await begin(oldNodes);
      for (const owner of [1, 2]) {
        await cluster.runsOn(owner);
        await failOver(owner);
        await start(owner);
      }
      await cluster.stop(1);
      await cluster.runsOn(2);
      await cluster.agreesOn((node) => (node === 1 ? 'outside' : 'member'));
      expect(cluster.events).to.deep.equal(['fenced n1', 'fenced n2']);
    });
  }
}
