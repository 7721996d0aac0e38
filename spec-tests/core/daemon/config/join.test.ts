import { expect } from 'chai';
import { buildConfig } from '../../../../core/daemon/config/build.js';
import { collect } from '../../../../core/daemon/config/collect.js';
import { Report } from '../../../../core/daemon/config/errors.js';
import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import { reloadConfig } from '../../../../core/daemon/config/reload.js';
import { JoinSource } from '../../../../core/daemon/config/sources/join.js';
import { sectionsOf } from '../../../../core/daemon/config/sources/sections.js';
import { fakeHost, type FakeHost } from './host.js';

/** What a node of the cluster `alpha` starts with. */
async function join(host: FakeHost): Promise<{ config: ClusterConfig; warnings: readonly string[] }> {
  const environment = fakeHost(host);
  const report = new Report();
  const source = new JoinSource('join:alpha', environment);
  const root = await sectionsOf(await source.read(), environment, report);
  return {
    config: await buildConfig(collect(root, report), source.name, environment, report),
    warnings: report.warnings,
  };
}
const refusal = (host: FakeHost): Promise<string> =>
  join(host).then(
    () => 'nothing',
    (error: Error) => error.message,
  );

const host: FakeHost = { hostname: 'n1', names: { n1: ['10.0.0.1'] } };

describe('a cluster without a configuration', () => {
  it('has the numbers of cman', async () => {
    const { config, warnings } = await join(host);
    expect(warnings).to.deep.equal([]);
    expect(config.nodes).to.have.length(1);
    expect(config.localNode).to.include({ name: 'n1', address: '10.0.0.1', nodeId: 0x0a000001, votes: 1 });
    expect(config.totem).to.include({ transport: 'udp', clusterName: 'alpha', tokenMs: 10000, consensusMs: 12000 });
    expect(config.totem.keySource).to.deep.equal({ file: '/etc/cluster/cman_authkey' });
    expect(config.totem.interface).to.include({ mcastAddress: '239.192.12.109', mcastPort: 5405 });
    expect(config.quorum.expectedVotes).to.equal(1);
  });

  it('takes what the environment says', async () => {
    const variables = {
      CMAN_NODENAME: '10.0.0.1',
      CMAN_NODEID: '7',
      CMAN_VOTES: '2',
      CMAN_EXPECTEDVOTES: '5',
      CMAN_KEYFILE: '/k',
    };
    const { config } = await join({ ...host, variables });
    expect(config.localNode).to.include({ name: '10.0.0.1', nodeId: 7, votes: 2 });
    expect(config.totem.keySource).to.deep.equal({ file: '/k' });
    expect(config.quorum.expectedVotes).to.equal(5);
  });

  it('has several nodes on one host, by the names of their instances', async () => {
    const { config } = await join({ ...host, instance: 'a', variables: { CMAN_NODENAME: '127.0.0.2' } });
    expect(config.localNode).to.include({ name: 'a', address: '127.0.0.2' });
    expect(config.system.runName).to.equal('choraled-a');
  });

  it('may be reloaded, which changes nothing', async () => {
    const { config } = await join(host);
    expect(reloadConfig(config, (await join(host)).config).changes).to.deep.equal([]);
  });

  it('needs an address that others see', async () => {
    expect(await refusal({ hostname: 'n1' })).to.match(/^join:alpha: "n1" has no address; .*--node ADDRESS/);
    expect(await refusal({ hostname: 'n1', names: { n1: ['127.0.1.1'] } })).to.match(
      /127\.0\.1\.1, a loopback address/,
    );
    expect(await refusal({ hostname: 'n1', names: { n1: ['fd00::1'] } })).to.match(/no IPv4 address .*CMAN_NODEID/);
    const named = { ...host, variables: { CMAN_NODENAME: '127.0.0.1' } };
    expect((await join(named)).config.localNode.address).to.equal('127.0.0.1');
  });
});
