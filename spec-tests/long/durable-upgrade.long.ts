// @minutes 20
// @parts 2
// @needs corosync-qdevice corosync-qnetd
import { join } from 'node:path';
import { needsLab } from '../interop/lab.js';
import { upgradeSources } from '../released/releases.js';
import type { Release } from '../released/releases.js';
import { LoadedCluster } from './durable/loaded-cluster.js';
import type { LoadedSettings } from './durable/loaded-cluster.js';
import { now } from './faults/writing.js';
import { needsReleases, releasedDaemon } from './releases.js';

const RULES: Record<string, LoadedSettings> = {
  'a plain majority of three': { nodes: 3 },
  two_node: { nodes: 2, quorum: ['two_node: 1'] },
  'auto_tie_breaker and four nodes': { nodes: 4, quorum: ['auto_tie_breaker: 1'] },
  'two nodes and corosync-qdevice': { nodes: 2, device: 'ffsplit' },
};

for (const release of upgradeSources('0.3'))
  describe(`a rolling upgrade from release ${release.version} under writes, with a lock and a queue`, function () {
    testUpgrade(this, release);
  });

function testUpgrade(suite: Mocha.Suite, { commit, version }: Release): void {
  suite.timeout(1_200_000);
  needsLab(suite);
  needsReleases(commit);

  let released: string;
  let cluster: LoadedCluster;
  before(() => void (released = releasedDaemon(commit)));
  afterEach(function () {
    return cluster.close(this.currentTest!);
  });

  async function works(nodes: readonly number[]): Promise<void> {
    await Promise.all([cluster.serves(...nodes), cluster.grantsLock(nodes, now())]);
  }

  for (const [rule, settings] of Object.entries(RULES)) {
    // The lowest node breaks ties, and represents the ring.
    for (const place of ['first', 'last']) {
      it(`keeps serving, loses nothing and has one holder: ${rule}, node 1 ${place}`, async () => {
        cluster = new LoadedCluster(settings);
        const { nodes } = cluster;
        const today = cluster.daemon(1).program;
        for (const node of nodes) cluster.daemon(node).program = released;
        await cluster.start(...nodes);
        const library = join(
          released,
          version === '0.3' ? '../../client/cluster' : '../../coordination/client',
          'index.js',
        );
        for (const node of nodes) cluster.startProgram(node, node % 2 === 1 ? { library } : {});
        await works(nodes);

        for (const node of place === 'first' ? nodes : nodes.toReversed()) {
          await cluster.stop(node, 'SIGTERM');
          await works(nodes.filter((other) => other !== node));
          cluster.daemon(node).program = today;
          await cluster.start(node);
          await works(nodes);
        }

        // Then only the disks have the state.
        await Promise.all(nodes.map((node) => cluster.stop(node, 'SIGKILL')));
        await cluster.start(...nodes);
        await works(nodes);
        await cluster.check();
      });
    }
  }
}
