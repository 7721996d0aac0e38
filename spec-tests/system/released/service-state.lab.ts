import { readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { replay } from '../../../core/cli/commands/replay.js';
import { readLog } from '../../../core/cli/journal/index.js';
import { readOwner } from '../../../core/daemon/state/owner.js';
import { TestCluster } from '../../core/cli/processes.js';
import { execFileSync } from '../../support/commands.js';
import { programFile } from '../../support/program-file.js';
import { eventually } from '../../support/wait.js';
import { RELEASES } from './releases.js';
import sample from './sample-service.js';
import { SAMPLE_SERVICE, bootId, configureServices, runningScripts } from './service-state.js';

for (const { commit } of RELEASES.filter(({ hasServiceState }) => hasServiceState)) {
  describe(`what the services of release ${commit} stored`, () => {
    let cluster: TestCluster;
    const file = (...names: string[]): string => join(cluster.directory, ...names);
    beforeEach(async () => {
      cluster = await TestCluster.make();
      const archive = join(import.meta.dirname, commit, 'services.tar.gz');
      execFileSync('tar', ['-xzf', archive, '--no-same-owner', '-C', cluster.directory]);
      await configureServices(cluster, programFile(SAMPLE_SERVICE).at(-1)!, 'new');
    });
    afterEach(() => cluster.close());

    /** Start records hold for one boot, and have absolute paths. */
    function relocateStartRecords(service: string): void {
      const origin = JSON.parse(readFileSync(file('origin.json'), 'utf8')) as { directory: string; boot: string };
      const folder = file('state-1', `${service}.node1.started`, bootId());
      renameSync(join(folder, '..', origin.boot), folder);
      for (const path of readdirSync(folder).map((name) => join(folder, name)))
        writeFileSync(path, readFileSync(path, 'utf8').replaceAll(origin.directory, cluster.directory));
    }

    async function expectDefinedService(): Promise<void> {
      await using client = await connect({ path: join(cluster.runDirectory, 'choraled-n1.sock'), timeoutMs: 120_000 });
      const service = client.service(sample);
      await eventually('the short timers', async () => (await service.list('sample/')).length >= 4);
      for (const name of ['sample/snapshot', 'sample/log']) {
        expect(await service.stop(`${name}/long`), 'the long timer is pending').to.equal(true);
        expect(await service.stop(`${name}/stopped`), 'the stopped timer is pending').to.equal(false);
        expect(await service.list(name)).to.deep.equal([`${name}/short=1`, `${name}/text=grün`]);
      }
    }

    it('a defined service keeps its keys and timers, and resources that the file has dropped are stopped', async () => {
      for (const service of ['amf', 'rgmanager']) relocateStartRecords(service);
      for (const name of ['amf-old', 'rm-old']) writeFileSync(file(`${name}.runs`), '');
      await cluster.start(1).synchronized();
      await expectDefinedService();
      await eventually('only the new scripts', () => runningScripts(cluster) === 'amf-new rm-new');
    });

    it('a backup has the keys and timers', async () => {
      for (const name of readdirSync(file('state-1'))) rmSync(file('state-1', name), { recursive: true });
      const target = ['--state-dir', file('state-1'), '--node', '1'];
      const { code, stderr } = await cluster.command(1, 'restore', ...target, file('backup'));
      expect(code, stderr).to.equal(0);
      await cluster.start(1).synchronized();
      await expectDefinedService();
    });

    it('the owner record names its node', () => {
      expect(readOwner(file('state-1'), 1)).to.include({ cluster: 'test', nodeId: 1, name: 'n1' });
    });

    it('a flight recording opens up to its graceful stop', async () => {
      const logged: string[] = [];
      for await (const { text } of readLog([file('recording')], { notice: () => undefined })) logged.push(text);
      const replayed: string[] = [];
      await replay(file('recording'), {}, { out: (line) => void replayed.push(line), err: () => undefined }).catch(
        (error: unknown) => expect(String(error)).to.match(/Replay it with the version of Chorale that recorded it/),
      );
      // A version that behaves differently prints the recorded inputs instead of the log.
      expect(logged.join('\n')).to.match(/Members.* 2/);
      expect(replayed.join('\n')).to.match(/Members.* 2[^]*(asked to leave|-- replayed \d+ inputs)/);
    });
  });
}
