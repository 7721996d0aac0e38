import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect } from 'chai';
import { load } from '../../core/daemon/config/host.js';

const textOf = (name: string): string =>
  readFileSync(resolve(import.meta.dirname, '../../../packaging/container', name), 'utf8');

describe('packaging/container', () => {
  it('contains the version of Node.js that the package requires', () => {
    const [, version] = /"node": ">=(\d+)"/.exec(textOf('../../package.json'))!;
    expect(textOf('Containerfile')).to.include(`/node:${version}-`).and.not.include('NODE_RUNTIME');
  });

  it('gives each container the address that corosync.conf has for its name, and asks for its health where it answers', async () => {
    const containers = [...textOf('compose.yaml').matchAll(/hostname: (n(\d))\n.*ipv4_address: ([\d.]+)/g)];
    expect(containers).to.have.length(3);
    for (const [, hostname, nodeId, address] of containers) {
      const { config, warnings } = await load(textOf('corosync.conf'), { hostname: hostname!, local: [address!] });
      expect(warnings).to.deep.equal([]);
      expect(config.localNode).to.include({ name: hostname, nodeId: Number(nodeId) });
      const { host, port } = config.system.http!;
      expect(textOf('Containerfile')).to.include(`http://${host}:${port}/readyz`);
    }
  });
});
