import { expect } from 'chai';
import { exposureOf } from '../../../../core/daemon/config/exposure.js';
import { clusterConf, loadCluster } from './cluster-conf.js';
import { load } from './host.js';

const NETWORK = ['10.0.0.1', '10.0.0.2'];

async function isExposed(totem: string, addresses = NETWORK): Promise<boolean> {
  const nodes = addresses.map((address, at) => `node {\nnodeid: ${at + 1}\nring0_addr: ${address}\n}\n`).join('');
  const text = `totem {\nversion: 2\ncluster_name: a\n${totem}\n}\nnodelist {\n${nodes}}\n`;
  return exposureOf((await load(text, { local: [addresses[0]!] })).config) !== undefined;
}

describe('a ring that must carry no secret, code or command', () => {
  it('is one on a network without encryption, unless "secauth: off" is written', async () => {
    for (const totem of ['', 'crypto_cipher: none\ncrypto_hash: none', 'crypto_hash: sha256', 'secauth: maybe'])
      expect(await isExposed(totem), totem).to.equal(true);
    for (const totem of ['secauth: off', 'secauth: on', 'crypto_cipher: aes256-gcm'])
      expect(await isExposed(totem), totem).to.equal(false);
  });

  it('is none whose packets stay on the host', async () => {
    expect(await isExposed('', ['127.0.0.1', '127.0.0.2'])).to.equal(false);
    expect(await isExposed('', ['10.0.0.1'])).to.equal(false);
    expect(await isExposed('transport: udp', ['10.0.0.1'])).to.equal(true);
    expect(await isExposed('block_unlisted_ips: no', ['10.0.0.1'])).to.equal(true);
  });

  it('follows the same rule in a cluster.conf', async () => {
    const exposure = async (totem: string) => exposureOf((await loadCluster(clusterConf(totem))).config);
    expect(await exposure('')).to.include('secauth: off');
    expect(await exposure('<totem secauth="off"/>')).to.equal(undefined);
    expect(await exposure('<totem keyfile="/etc/cluster/authkey"/>')).to.equal(undefined);
  });
});
