import { appendFileSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { CkptLibrary, CreationFlags, OpenFlags, SA_CKPT_DEFAULT_SECTION_ID } from 'chorale/ckpt';
import { openCpg } from '../../../../core/services/cpg/client/index.js';
import { openQuorum } from '../../../../core/services/quorum/client/index.js';
import { openSatellites, type SatelliteInfo } from '../../../../core/features/satellites/client/index.js';
import { checkConfiguration } from '../../../../core/roles/check.js';
import { freePort } from '../../../../core/platform/free-port.js';
import { CHORALE, CHORALED, TestCluster, TestDaemon, run, start, type Finished } from '../../cli/processes.js';
import { testProgram } from '../../cli/program.js';

describe('cli: a ring node and its satellites', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  let daemon: TestDaemon;
  const file = (name: string): string => join(cluster.directory, name);
  const environment = (nodeId: number): { CHORALE_RUN_DIR: string } => ({ CHORALE_RUN_DIR: file(`run-${nodeId}`) });
  const chorale = (nodeId: number, ...args: string[]): Promise<Finished> => run(CHORALE, args, environment(nodeId));
  const socketOf = (nodeId: number): string => join(file(`run-${nodeId}`), 'choraled.sock');

  function satellite(nodeId: number): TestDaemon {
    const around = new TestDaemon(nodeId, start(CHORALED, ['-f', '-c', file(`${nodeId}.conf`)], environment(nodeId)));
    cluster.daemons.push(around);
    return around;
  }

  before(async () => {
    cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
    const port = await freePort(['127.0.0.1']);
    const { run: keygen } = testProgram();
    await keygen('keygen', '-k', file('ring.key'));
    await keygen('keygen', '-k', file('ring.key'), '--satellites', '1001-1002', '--out', file('keys'));
    const section = [
      'satellites {',
      `keyfile: ${file('ring.key')}`,
      'nodeids: 1000-1999',
      `port: ${port}`,
      'beat: 200',
      '}',
      'service {',
      'name: chorale/ckpt',
      '}',
    ];
    appendFileSync(cluster.configFile(1), `${section.join('\n')}\n`);
    for (const nodeId of [1001, 1002]) {
      mkdirSync(file(`state-${nodeId}`));
      const text = [
        'totem {\nversion: 2\ncluster_name: test\n}',
        `satellite {\nnodeid: ${nodeId}\nname: web-${nodeId}\nkeyfile: ${file(`keys/satellite-${nodeId}.key`)}\nparents: 127.0.0.1:${port}\n}`,
        `system {\nstate_dir: ${file(`state-${nodeId}`)}\n}\nlogging {\nto_stderr: yes\nto_syslog: no\n}\n`,
      ];
      writeFileSync(file(`${nodeId}.conf`), text.join('\n'));
    }
    [daemon] = (await cluster.formed()) as [TestDaemon];
    await satellite(1001).log.find(/This node is within the primary component/);
  });
  after(() => cluster.close());

  it('have keys that their owners alone can read, which come from one', () => {
    expect(statSync(file('keys/satellite-1001.key')).mode & 0o777).to.equal(0o600);
    const keys = [1001, 1002].map((nodeId) => readFileSync(file(`keys/satellite-${nodeId}.key`), 'hex'));
    expect(new Set(keys).size).to.equal(2);
    expect(keys.join('')).to.have.length(128);
  });

  it('are checked by choraled -t, with their keys', async () => {
    const { exitCode, lines } = await checkConfiguration(file('1001.conf'), undefined);
    expect(exitCode, lines.join('\n')).to.equal(0);
    expect(lines.at(-1)).to.contain('good: this is satellite 1001 (web-1001)');
    const text = readFileSync(file('1001.conf'), 'utf8');
    writeFileSync(file('wrong.conf'), text.replace(/keyfile: .*/, `keyfile: ${file('ring.key')}`));
    const wrong = await checkConfiguration(file('wrong.conf'), undefined);
    expect(wrong.exitCode).to.equal(8);
    expect(wrong.lines.join()).to.contain('is a key of ring nodes, which a satellite must not have');
  });

  it('know quorum and each other, and a program hears who comes and goes', async () => {
    expect((await chorale(1001, 'quorum', 'status')).code).to.equal(0);
    const onRing = await openSatellites({ path: join(cluster.runDirectory, 'choraled-n1.sock') });
    const around = await openSatellites({ path: socketOf(1001) });
    const changes = await onRing.follow();
    const second = satellite(1002);
    const heard: SatelliteInfo[] = [];
    const next = async (): Promise<SatelliteInfo> => {
      const { value } = await changes.next();
      heard.push(value as SatelliteInfo);
      return value as SatelliteInfo;
    };
    expect(await next()).to.include({ nodeId: 1002, name: 'web-1002', state: 'attached', parent: 1 });
    expect((await around.list()).map(({ nodeId }) => nodeId)).to.deep.equal([1001, 1002]);
    second.child.kill('SIGTERM');
    expect(await second.ended()).to.equal(0);
    // It has said goodbye: nobody waits for it.
    expect(await next()).to.include({ nodeId: 1002, state: 'gone' });
    const { stdout } = await cluster.command(1, 'satellites');
    expect(stdout).to.match(
      /^nodeid\s+name\s+address\s+parent\s+state\s+since\n\s+1001\s+web-1001\s+127\.0\.0\.1\s+1\s+attached/,
    );
    for (const client of [onRing, around]) client.close();
  });

  it('have programs in process groups, and programs that use services of the parent', async () => {
    const [inside, outside] = [join(cluster.runDirectory, 'choraled-n1.sock'), socketOf(1001)];
    const near = await openCpg({ path: inside });
    const far = await openCpg({ path: outside });
    const events = near.events();
    await near.join('talk');
    const { members } = await far.join('talk');
    expect(members.map(({ nodeId }) => nodeId)).to.deep.equal([1, 1001]);
    await far.multicast(new TextEncoder().encode('hello'));
    for await (const event of events) {
      if (event.kind !== 'message') continue;
      expect(event.sender.nodeId).to.equal(1001);
      expect(new TextDecoder().decode(event.data)).to.equal('hello');
      break;
    }
    const version = { releaseCode: 'B', majorVersion: 1, minorVersion: 1 };
    const held = await new CkptLibrary({ path: outside }).initialize({}, version);
    const creation = {
      creationFlags: CreationFlags.WR_ALL_REPLICAS,
      checkpointSize: 100_000,
      retentionDuration: 1_000_000_000n,
      maxSections: 1,
      maxSectionSize: 100_000,
      maxSectionIdSize: 0,
    };
    const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
    const written = await held.checkpointOpen('here', creation, flags, 10_000_000_000n);
    const long = new Uint8Array(100_000).map((_, i) => i);
    await written.write([{ sectionId: SA_CKPT_DEFAULT_SECTION_ID, dataOffset: 0, dataBuffer: long }]);
    const reader = await new CkptLibrary({ path: inside }).initialize({}, version);
    const read = await reader.checkpointOpen('here', null, OpenFlags.READ, 10_000_000_000n);
    const [data] = await read.read([{ sectionId: SA_CKPT_DEFAULT_SECTION_ID, dataOffset: 0, dataSize: 100_000 }]);
    expect(Buffer.compare(data!, long)).to.equal(0);
    for (const client of [near, far]) client.close();
    await held.finalize();
    await reader.finalize();
  });

  it('keep their links when a reload makes their master key the second one', async () => {
    await testProgram().run('keygen', '-k', file('next.key'));
    const keys = `keyfile: ${file('next.key')}\nsecond_keyfile: ${file('ring.key')}`;
    const text = readFileSync(cluster.configFile(1), 'utf8');
    writeFileSync(cluster.configFile(1), text.replace(`keyfile: ${file('ring.key')}`, keys));
    expect(await cluster.command(1, 'cfg', 'reload')).to.include({ code: 0 });
    // The parent answers this over the link.
    await using satellites = await openSatellites({ path: socketOf(1001) });
    expect((await satellites.list())[0]).to.include({ nodeId: 1001, state: 'attached' });
  });

  it('are told that they may not count on quorum when the last ring node has died', async () => {
    const quorum = await openQuorum({ path: socketOf(1001) });
    const events = await quorum.track({ current: false });
    await daemon.kill();
    const { value } = await events.next();
    expect(value).to.deep.include({ kind: 'quorum', quorate: false, members: [1] });
    quorum.close();
    const { code, stdout } = await chorale(1001, 'status', '--check');
    expect(code).to.equal(4);
    expect(stdout).to.contain('this satellite has no parent now').and.to.contain('the last was node 1');
  });
});
