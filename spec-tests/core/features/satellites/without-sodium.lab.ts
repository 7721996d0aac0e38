import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from '../../cli/processes.js';

const WITHOUT_SODIUM = {
  NODE_OPTIONS: `--require "${join(import.meta.dirname, '../../../support/without-sodium.cjs')}"`,
};

describe('a host where sodium-native does not load', () => {
  let cluster: TestCluster;
  beforeEach(async () => void (cluster = await TestCluster.make({ nodes: 1 })));
  afterEach(() => cluster.close());

  it('runs a node without keys', () => cluster.start(1, [], WITHOUT_SODIUM).isWith(cluster, [1]));

  it('does not start an encrypted node, and names the cause and the remedy', async () => {
    const keyFile = join(cluster.directory, 'ring.key');
    writeFileSync(keyFile, new Uint8Array(256).fill(7), { mode: 0o600 });
    cluster.configure(1, ['crypto_cipher: aes256-gcm', `keyfile: ${keyFile}`]);
    const file = cluster.configFile(1);
    writeFileSync(file, readFileSync(file, 'utf8').replace('transport: udpu', 'transport: knet'));
    const daemon = cluster.start(1, [], WITHOUT_SODIUM);
    await daemon.ended();
    expect(daemon.child.exitCode).to.be.above(0);
    const log = daemon.log.all.join('\n');
    expect(log).to.match(/sodium-native, which does not load on this host.*glibc 2\.33 or later/);
    expect(log).to.not.match(/^\s+at /m);
  });
});
