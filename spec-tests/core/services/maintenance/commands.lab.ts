import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { openCpg } from '../../../../core/services/cpg/client/index.js';
import { Lines } from '../../cli/lines.js';
import { CHORALE, TestCluster, run, start } from '../../cli/processes.js';

describe('chorale node drain', () => {
  let cluster: TestCluster;
  afterEach(() => cluster.close());
  const quorum = ['provider: corosync_votequorum'];

  it('orders restarts, says what it waits for, and ends with an interrupt or a resume', async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum });
    const recording = join(cluster.directory, 'recording');
    appendFileSync(cluster.configFile(3), `system {\nflight_recorder: ${recording}\n}\n`);
    const [first, , third] = await cluster.formed();
    const pacemaker = await openCpg({ path: join(cluster.runDirectory, 'choraled-n1.sock') });
    await pacemaker.join('crmd\0');
    const early = await cluster.command(2, 'node', 'drain', 'n1', '--no-start-check', '--wait', '2');
    expect(early.stderr).to.match(/is not drained.*Pacemaker runs only on node 1/);
    const successor = await openCpg({ path: join(cluster.runDirectory, 'choraled-n2.sock') });
    await successor.join('crmd\0');
    const drain = await cluster
      .command(2, 'node', 'drain', 'n1')
      .finally(() => Promise.all([pacemaker.close(), successor.close()]));
    expect(drain.stdout).to.match(/^Node 1 is drained.*\nPacemaker's resources were not moved/);
    const status = await cluster.command(3, 'status', '--check');
    expect(status.code).to.equal(4);
    expect(status.stdout)
      .to.match(/node 1 \(n1\) is drained/)
      .and.match(/0 more nodes may fail/);

    const late = await cluster.command(3, 'node', 'drain', '--wait', '1');
    expect([late.code, late.stdout]).to.deep.equal([1, '']);
    expect(late.stderr).to.match(/not drained after 1 s/);
    const interrupted = start(CHORALE, ['-i', 'n3', 'node', 'drain'], cluster.env);
    await new Lines(interrupted.stderr).find(/Waiting .* node 1/);
    interrupted.kill('SIGKILL');

    const second = cluster.command(2, 'node', 'drain', '--json');
    first!.child.kill('SIGTERM');
    expect(await first!.ended()).to.equal(0);
    cluster.start(1);
    expect(JSON.parse((await second).stdout)).to.include({ nodeId: 2 });
    expect((await cluster.command(3, 'node', 'resume', '2')).code).to.equal(0);
    expect((await cluster.command(1, 'status')).stdout)
      .to.match(/1 more node may fail/)
      .and.not.match(/drained/);

    expect((await cluster.command(1, 'leave')).stderr).to.equal('');
    await third!.isWith(cluster, [2, 3]);
    expect((await cluster.command(3, 'leave')).stderr).to.match(/^Warning: the other nodes cannot go on/);
    expect(await third!.ended()).to.equal(0);
    const replay = await run(CHORALE, ['replay', recording, '--verify'], cluster.env);
    expect([replay.code, replay.stderr]).to.deep.equal([0, '']);
  });

  it('refuses for a node that could not start again, or would lose a service', async () => {
    cluster = await TestCluster.make({ nodes: 2, quorum: [...quorum, 'two_node: 1'] });
    const [file, plugin] = [cluster.configFile(1), join(cluster.directory, 'own.mjs')];
    const engine = "({ id: 57, name: 'own', priority: 10, version: 0, messages: [] })";
    writeFileSync(
      plugin,
      `export default { name: 'own', version: '1', sdk: 1, service: { id: 57, name: 'own' }, create: () => ${engine} };`,
    );
    const sound = `${readFileSync(file, 'utf8')}service {\nname: ./own.mjs\n}\n`;
    writeFileSync(file, sound);
    await cluster.formed();
    const drain = (added: string, ...options: string[]) => {
      writeFileSync(file, sound + added);
      return cluster.command(2, 'node', 'drain', 'n1', ...options);
    };
    expect((await drain('totem {\ntoken: soon\n}\n')).stderr).to.match(/could not start again.*"soon"/);
    expect((await drain('access {\nuid: retired-user\nservices: cpg\n}\n')).code).to.equal(0);
    rmSync(plugin);
    const keyless = 'totem {\ncrypto_cipher: aes256-gcm\nkeyfile: /nowhere/key\n}\n';
    expect((await drain(keyless)).stderr).to.match(/could not start again.*nowhere.key.*own.mjs/);
    expect((await drain(keyless, '--no-start-check')).code).to.equal(0);
  });

  it('refuses for the only node, and for an unknown one', async () => {
    cluster = await TestCluster.make();
    await cluster.formed();
    const [only, unknown] = await Promise.all(['1', '9'].map((node) => cluster.command(1, 'node', 'drain', node)));
    expect([only!.code, unknown!.code]).to.deep.equal([1, 1]);
    expect(only!.stderr).to.match(/the cluster has no other node/);
    expect(unknown!.stderr).to.match(/there is no node 9/);
  });
});
