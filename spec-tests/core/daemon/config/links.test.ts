import { expect } from 'chai';
import { heartbeatOf } from '../../../../core/daemon/config/links.js';
import type { CmapEntry } from '../../../../core/daemon/config/model.js';
import { reloadConfig } from '../../../../core/daemon/config/reload.js';
import { isTunable, retune } from '../../../../core/daemon/config/retune.js';
import { failure, load, type FakeHost } from './host.js';

const HOST: FakeHost = {
  hostname: 'a',
  local: ['127.0.0.1', '10.0.0.1', '10.1.0.1', 'fd00::1'],
  names: { a: ['127.0.1.1'], b: ['10.0.0.2'] },
};

type Addresses = readonly (string | undefined)[];

/** A file as `pcs` writes it: each node with its addresses by link. */
function pcs(nodes: readonly Addresses[], totem = '', ids = (place: number) => `nodeid: ${place + 1}`): string {
  const sections = nodes.map((addresses, place) => {
    const links = addresses.flatMap((address, link) => (address === undefined ? [] : [`ring${link}_addr: ${address}`]));
    return `node {\n${links.join('\n')}\nname: node${place + 1}\n${ids(place)}\n}`;
  });
  return `totem {\nversion: 2\ncluster_name: c\ntransport: knet\n${totem}\n}\nnodelist {\n${sections.join('\n')}\n}\n`;
}

const TWO: readonly Addresses[] = [
  ['10.0.0.1', '10.1.0.1'],
  ['10.0.0.2', '10.1.0.2'],
];

async function refused(text: string): Promise<string> {
  const { message, problems } = await failure(text, HOST);
  expect(problems, message).to.have.length(1);
  return message;
}

describe('links in the configuration', () => {
  it('are those that the local node has addresses on, each with its port and its heartbeats', async () => {
    const interfaces =
      'interface {\nlinknumber: 1\nknet_link_priority: 5\nknet_ping_timeout: 400\n}\ninterface {\nlinknumber: 0\nmcastport: 5500\n}';
    const { config, warnings } = await load(pcs(TWO, interfaces), HOST);
    expect(warnings).to.deep.equal([]);
    const links = config.totem.links!;
    expect(links.map(({ link, mcastPort, priority }) => [link, mcastPort, priority])).to.deep.equal([
      [0, 5500, 1],
      [1, 5406, 5],
    ]);
    expect(links.map((link) => heartbeatOf(link, config.totem))).to.deep.equal([
      { pingIntervalMs: 750, pingTimeoutMs: 1500 },
      { pingIntervalMs: 750, pingTimeoutMs: 400 },
    ]);
    expect(config.nodes[1]!.addresses).to.deep.equal(['10.0.0.2', '10.1.0.2']);
  });

  it('may be of different families, and may leave out link 0', async () => {
    const mixed = pcs([
      [undefined, '10.1.0.1', 'fd00::1'],
      [undefined, '10.1.0.2', 'fd00::2'],
    ]);
    const { config } = await load(mixed, HOST);
    expect(config.totem.links!.map(({ link, bindAddress }) => [link, bindAddress])).to.deep.equal([
      [1, '10.1.0.1'],
      [2, 'fd00::1'],
    ]);
    expect(config.localNode.address).to.equal('10.1.0.1');
  });

  for (const [what, text, pattern] of [
    ['this node on localhost', pcs([['127.0.0.1'], ['10.0.0.2']]), /this node will be isolated/],
    ['a name of this node that is 127.0.1.1', pcs([['a'], ['b']]), /correct "a" in \/etc\/hosts/],
    ['two links on one address', pcs([['10.0.0.1', '10.0.0.1'], TWO[1]!]), /ring1_addr: "10.0.0.1": .*link 0 already/],
    ['one link with both families', pcs([['10.0.0.1'], ['fd00::2']]), /must be of one family/],
    ['a node without an address on a link', pcs([TWO[0]!, ['10.0.0.2']]), /node 2 has no address on link 1/],
    [
      'a node without an id',
      pcs(TWO, '', (place) => (place === 0 ? 'nodeid: 1' : '')),
      /needs "nodeid: NUMBER", from 1 to 65535/,
    ],
    ['an id that is too large', pcs(TWO, '', (place) => `nodeid: ${65_535 + place}`), /from 1 to 65535/],
    ['a link 8', pcs(TWO, 'interface {\nlinknumber: 8\n}'), /linknumber: "8"/],
    ['a cipher without a hash', pcs(TWO, 'crypto_cipher: aes256'), /add "crypto_hash: sha256"/],
    ['sctp', pcs(TWO, 'interface {\nknet_transport: sctp\n}'), /links run over UDP only/],
    [
      'heartbeats that are too seldom',
      pcs(TWO, 'interface {\nknet_ping_interval: 500\nknet_ping_timeout: 400\n}'),
      /shorter than knet_ping_timeout/,
    ],
  ] as const) {
    it(`refuses ${what}`, async () => expect(await refused(text)).to.match(pattern));
  }

  it('has InfiniBand by two names, with one link', async () => {
    for (const word of ['iba', 'verbs']) {
      const named = (text: string): string => text.replace('transport: knet', `transport: ${word}`);
      const { totem } = (await load(named(pcs([['10.0.0.1'], ['10.0.0.2']])), HOST)).config;
      expect([totem.transport, totem.links, totem.netMtu]).to.deep.equal(['iba', undefined, 1500]);
    }
  });

  it("ciphers of Chorale's own go with every transport, and need no hash", async () => {
    for (const transport of ['knet', 'udpu', 'iba']) {
      const text = pcs([['10.0.0.1'], ['10.0.0.2']], 'crypto_cipher: aes256-gcm').replace(
        'transport: knet',
        `transport: ${transport}`,
      );
      expect((await load(text, HOST)).config.totem).to.include({ cryptoCipher: 'aes256-gcm', cryptoHash: 'none' });
    }
    const both = pcs(TWO, 'crypto_cipher: chacha20-poly1305\ncrypto_hash: sha256');
    expect(await refused(both)).to.match(/includes authentication; remove crypto_hash/);
  });

  it('a key that is not used is remarked on', async () => {
    const { warnings } = await load(pcs(TWO, 'keyfile: /etc/corosync/authkey'), HOST);
    expect(warnings.join()).to.match(/keyfile: .*packets are not encrypted; add "secauth: on"/);
  });

  it('secauth stands for what is not set by itself, and a key file goes before a key', async () => {
    const encryption = async (totem: string) => (await load(pcs(TWO, totem), HOST)).config.totem;
    expect(await encryption('secauth: on\ncrypto_hash: sha512')).to.deep.include({
      cryptoCipher: 'aes256',
      cryptoHash: 'sha512',
      keySource: { file: '/etc/corosync/authkey' },
    });
    expect((await encryption('secauth: on\nkey: abc')).keySource).to.deep.equal({ text: 'abc' });
    expect((await encryption('secauth: on\nkey: abc\nkeyfile: /k')).keySource).to.deep.equal({ file: '/k' });
  });

  it('follow what clients set in cmap, and the key does not', async () => {
    const { config } = await load(pcs(TWO, 'secauth: on'), HOST);
    const set: Record<string, CmapEntry> = {
      'totem.interface.1.knet_link_priority': { path: 'x', type: 'u8', value: 7 },
      'totem.knet_mtu': { path: 'x', type: 'u32', value: 1300 },
    };
    const { totem } = retune(config, (path) => set[path]);
    expect(totem.links!.map(({ priority }) => priority)).to.deep.equal([1, 7]);
    expect(totem).to.include({ knetMtu: 1300, cryptoCipher: 'aes256' });
    expect(isTunable('totem.interface.0.mcastport')).to.equal(false);
  });

  it('change with a reload, but for the port and the address of one that is there', async () => {
    const read = async (nodes: readonly Addresses[], totem = '') => (await load(pcs(nodes, totem), HOST)).config;
    const before = await read(TWO);
    const one = await read(TWO.map((addresses) => addresses.slice(0, 1)));
    expect(reloadConfig(before, one).config.totem.links).to.have.length(1);
    expect(reloadConfig(one, before).notApplied).to.deep.equal([]);
    expect(reloadConfig(one, before).config.totem.links).to.have.length(2);
    const changed = await read(TWO, 'interface {\nmcastport: 5500\nknet_link_priority: 9\n}');
    const { config, notApplied } = reloadConfig(before, changed);
    expect(config.totem.links![0]).to.include({ mcastPort: 5405, priority: 9 });
    expect(notApplied.join('\n')).to.match(/totem\.interface\.0\.mcastport/);
    const moved = await read([TWO[0]!, ['10.0.0.2', '10.1.0.3']]);
    expect(() => reloadConfig(before, moved)).to.throw(/may not change from 10\.1\.0\.2 to 10\.1\.0\.3/);
  });
});

describe('knet_link_priority: 0', () => {
  it('stands for 1, as in Corosync', async () => {
    const { config } = await load(pcs(TWO, 'interface {\nlinknumber: 0\nknet_link_priority: 0\n}'), HOST);
    expect(config.totem.links!.map(({ priority }) => priority)).to.deep.equal([1, 1]);
  });
});
