import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import type { TestCluster } from '../../core/cli/processes.js';
import type { ApiCluster } from '../../core/features/coordination/daemon/http/api-cluster.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { DEADLINE_MS, deploymentNode, effectIdsIn, sendKeyedChanges } from './deployed-state.js';
import { RELEASES } from './releases.js';

for (const { commit, hasKeptResults, hasEffects } of RELEASES.filter(({ hasDeployments }) => hasDeployments)) {
  describe(`the deployed service and the applications that release ${commit} stored`, () => {
    let api: ApiCluster;
    let cluster: TestCluster;
    beforeEach(async () => {
      api = await deploymentNode();
      cluster = api.cluster;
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

    async function expectKeptResults(client: Cluster): Promise<void> {
      unpack('answers.json');
      const answers: unknown = JSON.parse(readFileSync(join(cluster.directory, 'answers.json'), 'utf8'));
      expect(await sendKeyedChanges(api)).to.deep.equal(answers);
      expect(await client.call('deployed', 'count')).to.equal(2);
      expect(await api.refusal('PUT /v1/map/shop/order', 'rot', { key: 'set' })).to.equal('422 IDEMPOTENCY_KEY_REUSED');
    }

    async function expectDeadlines(client: Cluster): Promise<void> {
      const haveExpired = async (): Promise<boolean> =>
        (await client.call('deployed', 'hasExpired', ['near'])) === true &&
        (await client.map.get('near')).value === undefined;
      // A deadline that started again would take twice as long.
      await eventually('the near deadlines', haveExpired, DEADLINE_MS / 2);
      expect((await client.map.get('far')).value).to.equal(1);
      expect(await client.call('deployed', 'stop', ['far']), 'the far timer is pending').to.equal(true);
    }

    async function expectEffects(client: Cluster): Promise<void> {
      unpack('effects.json');
      const text = readFileSync(join(cluster.directory, 'effects.json'), 'utf8');
      const { ids, timeMs } = JSON.parse(text) as { ids: string[]; timeMs: number };
      expect(ids).to.have.length(2);
      expect(effectIdsIn(await chorale('service', 'timers', 'deployed', '--json'))).to.have.members(ids);
      await client.call('deployed', 'accept');
      await chorale('service', 'retry', 'deployed', '--all');
      await client.call('deployed', 'work', ['fresh', 0]);
      const stampOf = (key: string): Promise<unknown> => client.call('deployed', 'stampOf', [key]);
      for (const key of ['kept', 'fresh']) await eventually(key, async () => typeof (await stampOf(key)) === 'number');
      expect(await stampOf('kept'), 'the time of the run whose result was kept').to.be.within(timeMs - 60_000, timeMs);
    }

    async function expectStoredState(): Promise<void> {
      await cluster.start(1).synchronized();
      await using client = await connect({ path: join(cluster.runDirectory, 'choraled-n1.sock'), timeoutMs: 120_000 });
      expect(await client.call('deployed', 'get')).to.equal('current grün');
      if (hasKeptResults) {
        await expectKeptResults(client);
        await expectDeadlines(client);
      }
      if (hasEffects) await expectEffects(client);
      await chorale('service', 'rollback', 'deployed');
      expect(await client.call('deployed', 'get')).to.equal('previous grün');
      await eventually('the first application', async () =>
        (await cluster.command(1, 'amf')).stdout.includes('active first'),
      );
      expect(await chorale('amf')).to.match(/^second locked$/m);
      if (hasEffects) expect(await chorale('amf')).to.include('third is running nowhere: it is frozen');
      expect((await cluster.command(1, 'fence', 'status')).stdout).to.match(/^n1 +member/m);
    }

    it('return from the state directory of a killed daemon', async () => {
      unpack('state-1');
      await expectStoredState();
      if (hasEffects) expect(await chorale('amf', 'history', 'third')).to.include('has frozen it');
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
