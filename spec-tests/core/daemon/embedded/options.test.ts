import { expect } from 'chai';
import { startNode, type StartNodeOptions } from 'chorale';
import { settingsOf } from '../../../../core/client/embedded/options.js';
import { embeddedConfig } from '../../../../core/daemon/embedded/config.js';

const key = 'sixteen or more characters';
const nodes = { a: '127.0.0.1', b: '127.0.0.2' };

describe('the options of startNode', () => {
  const refused: [options: unknown, message: RegExp][] = [
    ['a', /must be an object/],
    [{ statedir: '/x' }, /no option "statedir"; the options are .*stateDir/],
    [{ stateDir: '' }, /"stateDir" must be a string/],
    [{ port: '5405' }, /"port" must be a number/],
    [{ nodes }, /"name" must say which node this is: one of [ab], [ab]/],
    [{ name: 'c', nodes }, /"name" must say which/],
    [{ nodes: [] }, /"nodes" must give each node's address/],
    [{ nodes: [{ name: 'a' }] }, /"nodes" must give each node's address/],
    [{ nodes: ['127.0.0.1', '127.0.0.1'] }, /has "127.0.0.1" twice/],
    [{ nodes: { a: '127.0.0.1:7001' } }, /All nodes use one port.*127.0.0.2/],
    [{ nodes: { a: { id: 1, adress: '127.0.0.1' } } }, /node "a" needs an address/],
    [{ nodes: { a: { id: 70_000, address: '127.0.0.1' } } }, /id of node "a" must be a number from 1 to 65535/],
    [{ nodes: { a: { id: 1, address: '127.0.0.1' }, b: { id: 1, address: '127.0.0.2' } } }, /have the same id/],
    [{ nodes: { a: ['127.0.0.1', '127.0.1.1'], b: '127.0.0.2' } }, /the same number of addresses/],
    [{ name: 'a\nb' }, /"a\\nb" may have only letters/],
    [{ name: 'a', nodes: { a: '10.77.0.1', b: '10.77.0.2' } }, /need a "key".*openssl rand/],
    [{ name: 'a', nodes: { a: '10.77.0.1', b: '10.77.0.2' }, key }, /need a "stateDir".*"stateDir: false"/],
    [{ nodes: ['10.77.0.1'] }, /need a "stateDir"/],
    [{ stateDir: true }, /"stateDir" must be a string that is not empty, or false/],
    [{ name: 'a', nodes, key: 'secret' }, /^(?!.*secret).*at least 16 bytes/],
    [{ name: 'a', nodes, totem: { secauth: 'on' } }, /totem.secauth needs a "key"/],
    [{ name: 'a', nodes, key, totem: { crypto_cipher: 'none' } }, /pass "key: false"/],
    [{ totem: { key } }, /pass the key as the option "key"/],
    [{ logLevel: 'loud' }, /"logLevel" must be one of/],
  ];
  for (const [options, message] of refused) {
    it(`refuses ${JSON.stringify(options)}`, async () => {
      const error = await startNode(options as StartNodeOptions).then(
        (cluster) => cluster.close(),
        (thrown) => thrown,
      );
      expect(error).to.have.property('code', 'INVALID_ARGUMENT');
      expect(error.message).to.match(message);
    });
  }

  it('selects the node by its name, whatever the instance is called', async () => {
    for (const instance of ['other', 'a']) {
      const { config } = await embeddedConfig({ ...settingsOf({ name: 'b', nodes, instance }), stateDir: '/' });
      expect([config.localNode.name, config.system.instance]).to.deep.equal(['b', instance]);
    }
  });

  it('gives a node on a network a temporary directory on request', () => {
    expect(settingsOf({ nodes: ['10.77.0.1'], stateDir: false })).to.not.have.property('stateDir');
  });

  it('keeps the id of a node and the expanded key, on which stored state and running clusters depend', () => {
    const settings = settingsOf({ name: 'a', nodes: { c: '127.0.0.3', b: '127.0.0.2', a: '127.0.0.1' }, key });
    expect(settings.nodes.map(({ name, id }) => `${name} ${id}`)).to.have.members(['a 19371', 'b 9787', 'c 23169']);
    expect(Buffer.from(settings.key!).toString('hex', 0, 8)).to.equal('1718dabf5483d870');
  });
});
