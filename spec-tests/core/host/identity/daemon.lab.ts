import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { ClusterWatch } from '../../../../core/cli/notify/watch.js';
import { TestCluster, type TestDaemon } from '../../cli/processes.js';
import { socketIn } from '../../features/coordination/satellite-daemon.js';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';
import { add, warningsAt, writeService } from './services.js';

describe('the identity of services and clusters on a daemon', () => {
  let cluster: TestCluster;
  let daemon: TestDaemon;
  let client: Cluster;
  let path: string;

  before(async () => {
    cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
    path = socketIn(cluster, 1);
    await (daemon = cluster.start(1)).synchronized();
    client = await connect({ path, timeoutMs: 60_000 });
  });
  after(async () => {
    await client?.close();
    await cluster.close();
  });

  async function chorale(...args: string[]): Promise<void> {
    const { code, stderr } = await cluster.command(1, ...args);
    expect(code, stderr).to.equal(0);
  }

  async function restart(meanwhile: () => unknown): Promise<void> {
    await daemon.kill();
    await meanwhile();
    await (daemon = cluster.start(1)).synchronized();
  }

  it('passes no stored state to another service with the id, until it is renamed as the manual says', async () => {
    const invoices = writeService(cluster.directory, 'invoices');
    await chorale('plugin', 'load', writeService(cluster.directory, 'billing'));
    await add(client, 'billing');
    expect(await add(client, 'billing')).to.equal('billing 2');
    await restart(() => undefined);
    await chorale('plugin', 'load', invoices);
    expect(await add(client, 'invoices')).to.equal('invoices 1');
    expect(await warningsAt(path)).to.include(
      'invoices does not use the state of service billing, which had its id 51',
    );

    await chorale('plugin', 'unload', 'invoices', '--force');
    const manual = readFileSync(new URL('../../../../docs/reference/service-ids.md', import.meta.url), 'utf8');
    execFileSync('sh', ['-ec', /```sh\n([^]*?)```/.exec(manual)![1]!], { cwd: cluster.stateDirectory(1) });
    await chorale('plugin', 'load', invoices);
    expect(await add(client, 'invoices')).to.equal('invoices 3');
    expect(await warningsAt(path)).to.equal('');
  });

  it('keeps its clients from another cluster of that name, but not across a restore or a new disk', async () => {
    const [backup, other] = [join(cluster.directory, 'backup'), join(cluster.directory, 'other')];
    await client.map.set('key', 'saved');
    await chorale('backup', backup);
    const [said, watching] = [[] as string[], new AbortController()];
    const note = (text: string): void => void said.push(text);
    const options = { daemon: { path }, names: false, connections: false, notify: () => undefined };
    const watch = new ClusterWatch({ ...options, connected: note, complain: note, signal: watching.signal }).run();
    try {
      await eventually('the notifier', () => said.length > 0);
      await restart(() => {
        mkdirSync(other);
        writeFileSync(
          cluster.configFile(1),
          readFileSync(cluster.configFile(1), 'utf8').replace(cluster.stateDirectory(1), other),
        );
      });
      await eventually("the notifier's refusal", () => said.join().includes('another cluster'));
    } finally {
      watching.abort();
      await watch;
    }
    await eventually("the client's refusal", () =>
      client.map.set('key', 'stray', { timeoutMs: 200 }).then(
        () => expect.fail('the client wrote to another cluster'),
        (error: Error) => error.message.includes('another cluster'),
      ),
    );

    await restart(() => chorale('restore', '--replace', '--state-dir', other, backup));
    expect((await client.map.get('key'))?.value).to.equal('saved');
    await chorale('plugin', 'load', writeService(cluster.directory, 'seats'));
    expect(await warningsAt(path)).to.match(/seats does not use the state of service invoices, which is not loaded/);
    expect(await add(client, 'seats')).to.equal('seats 1');

    await restart(() => (rmSync(other, { recursive: true }), mkdirSync(other)));
    await client.map.set('key', 'new');
  });
});
