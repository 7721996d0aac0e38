import { expect } from 'chai';
import { runningHost } from '../../../../core/daemon/config/running-host.js';
import { conf, failure, fakeHost, load, nodelist, type FakeHost } from './host.js';

const totem = (lines = ''): string => `totem {\nversion: 2\ntransport: udpu\n${lines}\n}\n`;
const HOST: FakeHost = { hostname: 'db1', local: ['127.0.0.1/255.0.0.0', '10.0.0.1/255.255.255.0', '::1', 'fd00::1'] };

/** The remarks on a nodelist of these addresses or names, seen by the first node. */
async function remarks(addresses: readonly string[], host: FakeHost = {}): Promise<string[]> {
  const text = totem() + nodelist(...addresses).replace('ring0_addr', 'name: db1\nring0_addr');
  return [...(await load(text, { ...HOST, ...host })).warnings];
}

/** The error that such a nodelist ends with. */
async function refusal(...addresses: readonly string[]): Promise<string> {
  const text = totem() + nodelist(...addresses).replace('ring0_addr', 'name: db1\nring0_addr');
  return (await failure(text, HOST)).message;
}

describe('the addresses of the nodes', () => {
  for (const [what, addresses] of [
    ['of one network', ['10.0.0.1', '10.0.0.2', '10.1.0.3']],
    ['of one machine', ['127.0.0.1', '127.0.0.2', '127.0.1.1']],
    ['of one machine, with IPv6', ['::1']],
    ['of one cable', ['169.254.0.1', '169.254.0.2']],
    ['of a node alone', ['127.0.0.1']],
  ] as const) {
    it(`${what} are right`, async () => {
      const local = [...HOST.local!, ...addresses.slice(0, 1)];
      expect(await remarks(addresses, { local })).to.deep.equal([]);
    });
  }

  describe('are remarked on', () => {
    it('if only this machine sees its own, as Debian writes the hosts file', async () => {
      const names = { db1: ['127.0.1.1'], db2: ['10.0.0.2'] };
      expect(await remarks(['db1', 'db2'], { names })).to.deep.equal([
        '/etc/chorale/test.conf:9: nodelist.node.ring0_addr: "db1": this node will be isolated: 127.0.1.1 is a loopback ' +
          'address, and node 2 has 10.0.0.2; correct "db1" in /etc/hosts, or write the node\'s address in the network',
      ]);
      expect(await remarks(['::1', 'fd00::2'])).to.have.length(1);
    });

    it('if another node has one that every machine has', async () => {
      const names = { db1: ['10.0.0.1'], db2: ['127.0.0.1'] };
      const [only, ...more] = await remarks(['db1', 'db2', '10.0.0.3'], { names });
      expect(only).to.contain('"db2": node 2 cannot be reached: 127.0.0.1 is a loopback address');
      expect(more).to.deep.equal([]);
    });

    it('if one is what an interface has that got none', async () => {
      const [only, ...more] = await remarks(['10.0.0.1', '169.254.7.7']);
      expect(only).to.match(/"169\.254\.7\.7": it is link-local, .* node 1 has 10\.0\.0\.1/);
      expect(more).to.deep.equal([]);
    });

    for (const address of ['0.0.0.0', '224.0.0.1', '255.255.255.255', '10.0.0.255']) {
      it(`if another node has ${address}`, async () => {
        const [only, ...more] = await remarks(['10.0.0.1', '10.0.0.2', address]);
        expect(only).to.contain(`"${address}": node 3 cannot be reached: it is a multicast, broadcast or wildcard`);
        expect(more).to.deep.equal([]);
      });
    }

    it('if no interface has the local one', async () => {
      const [only, ...more] = await remarks(['10.0.0.9', '10.0.0.2']);
      expect(only).to.match(/"10\.0\.0\.9": this is the local node, but it is on no interface .* bring it up/);
      expect(more).to.deep.equal([]);
    });

    it('if a name has several', async () => {
      const names = { db1: ['10.0.0.1'], db2: ['10.0.0.2', '10.9.0.2', 'fd00::2'] };
      const text = totem('ip_version: ipv4') + nodelist('db1', 'db2');
      const { config, warnings } = await load(text, { ...HOST, names });
      expect(config.nodes[1]!.address).to.equal('10.0.0.2');
      expect(warnings).to.have.length(1);
      expect(warnings[0]).to.match(/"db2": has several IPv4 addresses, 10\.0\.0\.2, 10\.9\.0\.2; 10\.0\.0\.2 is used/);
    });
  });

  it('are those that others can know, where a name has both', async () => {
    const names = { db1: ['::1', '127.0.1.1', '10.0.0.1'], db2: ['10.0.0.2'] };
    const text = totem() + 'nodelist {\nnode {\nring0_addr: db1\n}\nnode {\nring0_addr: db2\n}\n}\n';
    const { config, warnings } = await load(text, { ...HOST, names });
    expect([config.localNode.address, config.localNode.nodeId, warnings]).to.deep.equal(['10.0.0.1', 0x0a000001, []]);
  });

  describe('are refused', () => {
    for (const address of ['0.0.0.0', '224.0.0.1', '255.255.255.255', '10.0.0.255']) {
      it(`if the local one is ${address}`, async () => {
        expect(await refusal(address, '10.0.0.2')).to.contain(`"${address}": it is a multicast, broadcast or wildcard`);
      });
    }

    it('if two are the same', async () => {
      expect(await refusal('10.0.0.1', '10.0.0.2', '10.0.0.2')).to.match(
        /:17: .*"10\.0\.0\.2": address 10\.0\.0\.2 is that of node id 2 already; each node needs its own/,
      );
    });

    it('if they are of two families', async () => {
      expect(await refusal('10.0.0.1', 'fd00::2')).to.contain('set totem.ip_version to ipv4 or ipv6');
    });
  });
});

describe('a running node that reads its configuration again', () => {
  const names = { db1: ['10.0.0.1'], db2: ['10.0.0.2'] };
  const text = totem() + nodelist('db1', 'db2');

  it('needs no name server for what is in use', async () => {
    const { config } = await load(text, { ...HOST, names });
    const host = runningHost(fakeHost({ ...HOST, silentServer: true }), config);
    expect(await host.resolve('db2')).to.deep.equal([{ address: '10.0.0.2', family: 4 }]);
    const without = runningHost(fakeHost(HOST), config);
    expect(await without.resolve('db2')).to.deep.equal([{ address: '10.0.0.2', family: 4 }]);
    expect(await without.resolve('db3')).to.deep.equal([]);
  });

  it('hears that an address has changed', async () => {
    const { config } = await load(text, { ...HOST, names });
    const host = runningHost(fakeHost({ ...HOST, names: { db2: ['10.0.0.7'] } }), config);
    expect(await host.resolve('db2')).to.deep.equal([{ address: '10.0.0.7', family: 4 }]);
  });

  it('finds itself while its link is down', async () => {
    const { config } = await load(conf());
    const host = runningHost(fakeHost({ local: ['127.0.0.1'] }), config);
    expect(host.localAddresses()).to.deep.include({ address: '10.0.0.1', family: 4 });
  });
});
