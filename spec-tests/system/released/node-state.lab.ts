import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { TestCluster } from '../../core/cli/processes.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { EXPECTED_VOTES, KEYS, connectCmap, ringNumber, trackingCluster } from './node-state.js';
import { RELEASES } from './releases.js';

for (const { commit, hasClusterMap, hasDurableState } of RELEASES) {
  describe(`the state directories of release ${commit}`, () => {
    let cluster: TestCluster | undefined;
    afterEach(() => cluster?.close());

    async function start(nodes: number): Promise<TestCluster> {
      cluster = await trackingCluster(nodes);
      const archive = join(import.meta.dirname, commit, 'state.tar.gz');
      execFileSync('tar', ['-xzf', archive, '--no-same-owner', '-C', cluster.directory]);
      await cluster.formed();
      return cluster;
    }

    it('give a lone node its ring number and the highest expected votes', async () => {
      const lone = await start(1);
      const stored = Number(readFileSync(join(lone.directory, 'ring-number'), 'utf8'));
      expect(await ringNumber(lone)).to.be.above(stored);
      expect(lone.daemons[0]!.log.all.join('\n')).to.not.include('damaged');
      await using cmap = await connectCmap(lone);
      expect(await cmap.get('runtime.votequorum.ev_tracking_barrier', 'u32')).to.equal(EXPECTED_VOTES);
    });

    if (hasClusterMap) {
      it('keep the cluster map', async () => {
        await using cmap = await connectCmap(await start(EXPECTED_VOTES));
        await eventually('the cluster map', async () => (await cmap.get('runtime.cluster_map.current', 'u8')) === 1);
        const keys: Record<string, unknown> = {};
        for await (const [key, { value }] of cmap.entries('cluster.')) keys[key] = value;
        expect(keys).to.deep.equal(KEYS);
      });
    }

    if (hasDurableState) {
      it('are also recorded with durable state and a backup, for stored-state.lab.ts', () => {
        expect(existsSync(join(import.meta.dirname, `${commit}.tar.gz`))).to.equal(true);
      });
    }
  });
}
