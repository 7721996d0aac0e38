// @slow
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import type { TestCluster } from '../cli/processes.js';
import { execFileSync } from '../support/commands.js';
import { eventually } from '../support/wait.js';
import { deploymentNode } from './deployed-state.js';
import { RELEASES } from './releases.js';

for (const { commit } of RELEASES.filter(({ hasDeployments }) => hasDeployments)) {
  describe(`the deployed service and the applications that release ${commit} stored`, () => {
    let cluster: TestCluster;
    beforeEach(async () => {
      cluster = await deploymentNode();
    });
    afterEach(() => cluster.close());

    function unpack(name: string): void {
      const archive = join(import.meta.dirname, commit, 'deployed.tar.gz');
      execFileSync('tar', ['-xzf', archive, '--no-same-owner', '-C', cluster.directory, name]);
    }

    async function chorale(...words: string[]): Promise<string> {
      const { code, stdout, stderr } = await cluster.command(1, ...words);
      expect(code, stderr).to.equal(0);
      return stdout;
    }

    async function expectStoredState(): Promise<void> {
      await cluster.start(1).synchronized();
      await using client = await connect({ path: join(cluster.runDirectory, 'choraled-n1.sock'), timeoutMs: 120_000 });
      expect(await client.call('deployed', 'get')).to.equal('current grün');
      await chorale('service', 'rollback', 'deployed');
      expect(await client.call('deployed', 'get')).to.equal('previous grün');
      await eventually('the first application', async () =>
        (await cluster.command(1, 'amf')).stdout.includes('active first'),
      );
      expect(await chorale('amf')).to.match(/^second locked$/m);
    }

    it('return from the state directory of a killed daemon', async () => {
      unpack('state-1');
      await expectStoredState();
    });

    it('return from a backup', async () => {
      unpack('backup');
      await chorale(
        'restore',
        '--state-dir',
        cluster.stateDirectory(1),
        '--node',
        '1',
        join(cluster.directory, 'backup'),
      );
      await expectStoredState();
    });
  });
}
