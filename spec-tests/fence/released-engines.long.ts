// @simulation
// @minutes 1
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import type { FenceEngine } from '../../plugins/fence/engine.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';
import { RELEASES } from '../released/releases.js';
import { FenceCluster } from './cluster.js';

const OLD = 5;
/** A later release reports its member list, which proves that the absent node has no work and needs no fencing. */
const WITHOUT_MEMBER_LISTS = RELEASES.filter(({ version }) => ['0.4.0', '0.5.0'].includes(version));

async function mixedCluster(commit: string): Promise<FenceCluster> {
  const file = new URL('../../plugins/fence/engine.js', pathToFileURL(releasedDaemon(commit)));
  const released = (await import(file.href)) as { FenceEngine: typeof FenceEngine };
  return FenceCluster.started({ nodes: 5, engine: (nodeId) => (nodeId === OLD ? released.FenceEngine : undefined) });
}

for (const { version, commit } of WITHOUT_MEMBER_LISTS) {
  describe(`fence: beside the engine of release ${version} (${commit})`, () => {
    needsReleases(commit);

    it('restarted nodes agree with an outdated node, and fence an absent node or warn', async () => {
      const world = await mixedCluster(commit);
      const { cluster } = world;
      const restarted = [2, 3, 4];
      await world.shutDown(1);
      world.behaviour = ({ target }) => (target === OLD ? 'fails' : 'works');
      cluster.partition([1, ...restarted], [OLD]);
      world.start(1);
      await cluster.run(20_000);
      world.freeze(1);
      for (const node of restarted) world.powerOff(node);
      world.start(...restarted);
      await world.until(() => world.engine(2).history.some(({ kind }) => kind === 'pending'), 'startup fencing');
      cluster.partition([1], [...restarted, OLD]);
      await cluster.run(20_000);

      const isSkipped = version === '0.4.0';
      for (const node of [...restarted, OLD]) {
        const states = world.ids.map((other) => world.engine(node).stateOf(other));
        expect(states).to.deep.equal([isSkipped ? 'outside' : 'fenced', 'member', 'member', 'member', 'member']);
      }
      expect(world.log.some((line) => line.includes('run "chorale fence node n1"'))).to.equal(isSkipped);
    });
  });
}
