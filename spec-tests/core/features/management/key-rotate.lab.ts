import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, readdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ControlClient } from '../../../../core/client/control-client.js';
import { KeyFile } from '../../../../core/platform/key-file.js';
import { leaseKeyOf } from '../../../../core/daemon/encryption/secret.js';
import { openChannel, tokenOf } from '../../../../core/features/management/daemon/keys/channel.js';
import { freePort } from '../../../../core/platform/free-port.js';
import type { RotationRequest } from '../../../../core/client/protocol/management.js';
import { openSatellites } from '../../../../core/features/satellites/client/index.js';
import { CHORALED, TestCluster, TestDaemon, start } from '../../cli/processes.js';
import { testProgram } from '../../cli/program.js';
import { eventually } from '../../../support/wait.js';

const IDS = [1, 2];

describe('management: chorale key rotate on real daemons', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  let daemons: TestDaemon[];
  let satellitePort: number;
  const file = (name: string): string => join(cluster.directory, name);
  const keyFile = (id: number) => new KeyFile(file(`keys-${id}/ring`));

  /** The key of all nodes, which have no other files. */
  function commonKey(name = 'ring'): Buffer {
    const [one, two] = IDS.map((id) => readFileSync(file(`keys-${id}/${name}`)));
    expect(one).to.deep.equal(two);
    for (const id of IDS) expect(readdirSync(file(`keys-${id}`))).to.have.members(['master', 'ring']);
    return one!;
  }

  const socketOf = (id: number) => ({ path: join(cluster.runDirectory, `choraled-n${id}.sock`), timeoutMs: 120_000 });

  async function control<T>(id: number, work: (client: ControlClient) => Promise<T>): Promise<T> {
    const client = await ControlClient.connect(socketOf(id));
    return work(client).finally(() => client.close());
  }

  /** Resolves to the result or the error. */
  const rotate = (id: number, action: RotationRequest['action'] = 'begin', satellites = false): Promise<string> =>
    control(id, (client) => client.rotateKey({ action, satellites })).then(({ result }) => result, String);

  function channelTo(id: number, localAddress: string, key: Buffer) {
    const port = Number(/mcastport: (\d+)/.exec(readFileSync(cluster.configFile(1), 'utf8'))![1]);
    return openChannel({ localAddress, port }, `127.0.0.${id}`, [tokenOf(leaseKeyOf(key))]);
  }

  before(async () => {
    cluster = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum'] });
    satellitePort = await freePort(['127.0.0.1', '127.0.0.2']);
    const keys = { ring: randomBytes(128), master: randomBytes(128) };
    for (const id of IDS) {
      mkdirSync(file(`keys-${id}`));
      for (const [name, key] of Object.entries(keys)) writeFileSync(file(`keys-${id}/${name}`), key, { mode: 0o400 });
      cluster.configure(id, ['crypto_cipher: aes256-gcm', `keyfile: ${keyFile(id).path}`, 'token: 3000']);
      const lines = [
        `keyfile: ${file(`keys-${id}/master`)}`,
        'nodeids: 1001',
        `port: ${satellitePort}`,
        `listen: 127.0.0.${id}`,
      ];
      appendFileSync(cluster.configFile(id), `satellites {\n${lines.join('\n')}\n}\n`);
    }
    daemons = await cluster.formed();
  });
  after(() => cluster.close());

  it('replaces the key, and then serves neither the old key nor an unlisted address', async () => {
    const old = commonKey();
    const { keyId } = JSON.parse((await cluster.command(2, 'key', 'rotate', '--json')).stdout) as { keyId: string };
    expect(commonKey()).to.not.deep.equal(old);
    expect(statSync(keyFile(1).path).mode & 0o777).to.equal(0o400);
    expect((await control(1, (client) => client.overview())).keys?.accepted).to.deep.equal([keyId]);
    expect(await channelTo(1, '127.0.0.2', old).catch(String)).to.include('has another key');
    expect(await channelTo(1, '127.0.0.3', commonKey()).catch(String)).to.include('does not answer');
  });

  it('changes nothing during another rotation, or if a node cannot write', async () => {
    const key = commonKey();
    const other = await channelTo(1, '127.0.0.2', key);
    await eventually('the lock', async () => 'state' in (await other.call({ nodeIds: IDS })));
    expect(await rotate(1).finally(other.close)).to.include('another key rotation is running');
    mkdirSync(`${keyFile(2).next}.tmp`);
    expect(await rotate(1)).to.match(/node 2: .* cannot be replaced[^]*unchanged/);
    rmdirSync(`${keyFile(2).next}.tmp`);
    expect(commonKey()).to.deep.equal(key);
  });

  it('warns of a rotation whose coordinator is gone, until it is cancelled', async () => {
    const warns = async () => (await control(1, (client) => client.overview())).rotationInterrupted === true;
    const other = await channelTo(1, '127.0.0.2', commonKey());
    await other.call({ nodeIds: IDS, order: { kind: 'stage', key: randomBytes(256).toString('base64') } });
    expect(await warns()).to.equal(false);
    await other.close();
    expect([await warns(), await rotate(2, 'cancel'), await warns()]).to.deep.equal([true, 'cancelled', false]);
  });

  it('warns of an old key that a rotation has left behind', async () => {
    const leftOver = async () => (await control(1, (client) => client.overview())).previousKeyFile;
    const other = await channelTo(1, '127.0.0.2', commonKey());
    writeFileSync(keyFile(1).previous, randomBytes(256));
    const { state } = (await other.call({ nodeIds: IDS })) as { state: { installed: string } };
    await other.call({ nodeIds: IDS, order: { kind: 'await', id: state.installed } });
    await other.close();
    expect(await leftOver()).to.equal(keyFile(1).previous);
    await rotate(2, 'cancel');
    expect(await leftOver()).to.equal(undefined);
  });

  it('cancels a rotation that one node has begun', async () => {
    const key = commonKey();
    await testProgram().run('keygen', '-k', keyFile(1).path, '--force');
    await control(1, (client) => client.reload());
    expect(await rotate(1, 'cancel')).to.equal('cancelled');
    expect(commonKey()).to.deep.equal(key);
  });

  it('refuses while a node is down, and takes back a node that crashed after it alone had installed the key', async () => {
    await daemons[0]!.kill();
    expect(await rotate(2)).to.match(/no node was changed.*\n.*node 1 does not answer/);
    const key = randomBytes(256);
    for (const id of IDS) await keyFile(id).stage(key);
    await keyFile(1).install();
    await cluster.start(1).isWith(cluster, IDS);
    expect(readFileSync(keyFile(2).path)).to.deep.equal(key);
    expect(await rotate(2)).to.equal('rotated');
    expect(commonKey()).to.not.deep.equal(key);
  });

  it("admits a satellite under the new master key until that is withdrawn, and replaces the parents' key", async () => {
    const old = commonKey('master');
    const next = file('keys-1/master.next');
    expect(await rotate(1, 'begin', true)).to.equal('staged');
    await testProgram().run('keygen', '-k', next, '--satellites', '1001', '--out', file('satellite'));
    const text = [
      'totem {\nversion: 2\ncluster_name: test\n}',
      `satellite {\nnodeid: 1001\nkeyfile: ${file('satellite/satellite-1001.key')}\nparents: 127.0.0.2:${satellitePort}\n}`,
      `system {\nstate_dir: ${file('satellite')}\n}\nlogging {\nto_stderr: yes\nto_syslog: no\n}\n`,
    ];
    writeFileSync(file('satellite.conf'), text.join('\n'));
    const satellite = new TestDaemon(
      1001,
      start(CHORALED, ['-f', '-c', file('satellite.conf')], { CHORALE_RUN_DIR: file('run-1001') }),
    );
    cluster.daemons.push(satellite);
    await using listing = await openSatellites(socketOf(2));
    const isAttached = async () => (await listing.list()).some(({ state }) => state === 'attached');
    await satellite.log.find(/This node is within the primary component/);
    await eventually('the link', isAttached);
    expect(await rotate(2, 'cancel', true)).to.equal('cancelled');
    await eventually('the end of the link', async () => !(await isAttached()));
    expect(commonKey('master')).to.deep.equal(old);

    await rotate(2, 'begin', true);
    const staged = readFileSync(next);
    expect(await rotate(1, 'finish', true)).to.equal('rotated');
    expect(commonKey('master')).to.deep.equal(staged);
  });
});
