// @slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { TestCluster } from '../cli/processes.js';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from '../coordination/satellite-daemon.js';

const WITHOUT_SODIUM = { NODE_OPTIONS: `--require "${join(import.meta.dirname, '../support/without-sodium.cjs')}"` };

describe('a host where sodium-native does not load', () => {
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  it('generates keys, joins an encrypted ring and serves a satellite, beside hosts where it does', async () => {
    cluster = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum'] });
    for (const node of [1, 2]) {
      cluster.configure(node, ['crypto_cipher: aes256-gcm', `keyfile: ${join(cluster.directory, 'ring.key')}`]);
      const file = cluster.configFile(node);
      writeFileSync(file, readFileSync(file, 'utf8').replace('transport: udpu', 'transport: knet'));
    }
    await configureSatellite(cluster, [1, 2], WITHOUT_SODIUM);
    cluster.start(1, [], WITHOUT_SODIUM);
    await cluster.start(2).isWith(cluster, [1, 2]);
    await startSatellite(cluster);
    await using client = await connect({ path: socketIn(cluster, SATELLITE), timeoutMs: 120_000 });
    await client.map.set('color', 'red');
    expect((await cluster.command(2, 'map', 'get', 'color')).stdout).to.equal('red\n');
    const hasSodium = cluster.daemons.map(({ child }) =>
      readFileSync(`/proc/${child.pid}/maps`, 'utf8').includes('sodium-native'),
    );
    expect(hasSodium).to.deep.equal([false, true, true]);
  });
});
