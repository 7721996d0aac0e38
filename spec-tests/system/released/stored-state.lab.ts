import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { TestCluster } from '../../core/cli/processes.js';
import { startNode } from '../../core/daemon/embedded/built-client.js';
import { execFileSync } from '../../support/commands.js';
import { expectHistory, expectSample, type Sample } from './sample-state.js';

const ARCHIVES = readdirSync(import.meta.dirname).filter((file) => file.endsWith('.tar.gz'));

describe('what a release stored', () => {
  it('is recorded for each release with durable state', () => {
    expect(ARCHIVES).to.include('9951e65b.tar.gz');
  });

  for (const archive of ARCHIVES) {
    describe(archive, () => {
      let cluster: TestCluster;
      const file = (name: string): string => join(cluster.directory, name);
      afterEach(() => cluster.close());

      async function unpack(nodes: number, ...names: string[]): Promise<Record<'daemons' | 'embedded', Sample[]>> {
        cluster = await TestCluster.make({ nodes, quorum: ['provider: corosync_votequorum'] });
        const source = join(import.meta.dirname, archive);
        execFileSync('tar', ['-xzf', source, '--no-same-owner', '-C', cluster.directory, 'samples.json', ...names]);
        return JSON.parse(readFileSync(file('samples.json'), 'utf8'));
      }

      async function startDaemons(): Promise<Cluster> {
        await cluster.formed();
        return connect({ path: join(cluster.runDirectory, 'choraled-n1.sock'), timeoutMs: 120_000 });
      }

      it('the state directories of killed daemons open whole', async () => {
        const { daemons } = await unpack(2, 'state-1', 'state-2');
        await using client = await startDaemons();
        for (const sample of daemons) await expectHistory(client, sample);
        for (const sample of daemons) await expectSample(client, sample);
      });

      it("an embedded node's state directory opens whole", async () => {
        const { embedded } = await unpack(0, 'embedded');
        await using client = await startNode({ stateDir: file('embedded') });
        for (const sample of embedded) await expectHistory(client, sample);
        for (const sample of embedded) await expectSample(client, sample);
      });

      it('a backup is restored whole', async () => {
        const { daemons } = await unpack(1, 'backup');
        const target = ['--state-dir', cluster.stateDirectory(1), '--node', '1'];
        const { code, stderr } = await cluster.command(1, 'restore', ...target, file('backup'));
        expect(code, stderr).to.equal(0);
        await using client = await startDaemons();
        for (const sample of daemons) await expectSample(client, sample);
      });
    });
  }
});
