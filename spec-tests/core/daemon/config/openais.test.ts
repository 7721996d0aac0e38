import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { convertConfig } from '../../../../core/daemon/config/convert/convert.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { readConfiguration } from '../../../../plugins/amf/configuration/index.js';
import { portableText } from '../../../../plugins/amf/configuration/portable.js';
import { clusterConf } from './cluster-conf.js';
import { conf, fakeHost } from './host.js';

const block = (name: string, ...lines: string[]): string => `${name} {\n${lines.join('\n')}\n}\n`;
const service = (name: string): string => block('service', `name: ${name}`, 'ver: 0');
const ring = (number: number, ...lines: string[]): string =>
  block('interface', `ringnumber: ${number}`, `bindnetaddr: 192.168.${number}.0`, ...lines);
const group = (number: number): string => ring(number, `mcastaddr: 239.1.1.${number + 1}`);
const members = (number: number): string =>
  ring(number, ...[1, 2].map((host) => block('member', `memberaddr: 192.168.${number}.${host}`)));
const totem = (...lines: string[]): string => block('totem', 'version: 2', 'threads: 0', ...lines);

const OFF = 'secauth: off';
const MULTICAST = totem(OFF, group(0));
const UNICAST = totem(OFF, 'transport: udpu', members(0));
const SIX = ['clm', 'evt', 'ckpt', 'msg', 'lck', 'tmr'].map((name) => `openais_${name}`);
const local = ['192.168.1.2', '192.168.0.2', '192.168.0.99'].map((address) => `${address}/255.255.255.0`);

describe('the files of openais and Corosync 1', () => {
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-openais-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  const saved = (text: string, name = 'corosync.conf'): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const load = (text: string) => loadConfig(saved(text), fakeHost({ hostname: 'n2', local, groups: { ais: 39 } }));
  const refusal = (text: string): Promise<string> =>
    load(text).then(
      () => 'accepted',
      (error: Error) => error.message,
    );
  const servicesOf = async (text: string) => (await load(text)).config.services.map(({ name }) => name);
  /** Converts the file on another host, and loads the result, which must raise no warning. */
  const converted = async (text: string, ...given: string[][]) => {
    const origin = { file: '--node', line: 0 };
    const nodes = given.map((all, at) => ({ name: `n${at + 1}`, addresses: all.map((value) => ({ value, origin })) }));
    const result = await convertConfig(saved(text), { ...fakeHost(), anyHost: true }, { nodes });
    const { config, warnings } = await load(result.text);
    expect(warnings).to.deep.equal([]);
    return { ...config, remarks: result.remarks.join('\n') };
  };

  it('find this node in their network, and have the old defaults', async () => {
    const logging = block('logging', 'to_file: no', block('logger', 'ident: CKPT', 'debug: on'));
    const text = `compatibility: none\n${MULTICAST}${logging}${block('aisexec', 'user: root')}${block('amf', 'mode: disabled')}`;
    const { config, warnings } = await load(text);
    expect(warnings).to.deep.equal([]);
    expect(config.localNode).to.include({ name: 'n2', address: '192.168.0.2', nodeId: 0xc0a80002 });
    expect(config.totem).to.include({ transport: 'udp', tokenMs: 1000, blockUnlistedIps: false });
    expect(config.logging.subsystems.get('CKPT')!.debug).to.equal('on');
    expect(config.entries.filter(({ path }) => path.startsWith('nodelist.'))).to.deep.equal([]);
    expect(config.entries.map(({ path }) => path)).to.include.members(['compatibility', 'aisexec.user', 'amf.mode']);
    expect((await converted(text)).totem).to.deep.equal(config.totem);
  });

  it('enlarge the queue of a subscriber, as does a cluster.conf', async () => {
    const xml = clusterConf('<event delivery_queue_size="5000"/>').replaceAll('10.0.0.', '192.168.0.');
    for (const text of [MULTICAST + block('event', 'delivery_queue_size: 5000'), xml]) {
      const { config, warnings } = await load(text);
      expect(warnings).to.deep.equal([]);
      const limits = config.entries.filter(({ path }) => path.startsWith('evt.')).map(({ value }) => Number(value));
      expect(limits).to.deep.equal([5000, 80 * 2 ** 20]);
    }
  });

  it("are read as a cluster.conf if they have cman's sections", async () => {
    const nodes = [1, 2].map((id) => block('clusternode', `name: 192.168.0.${id}`, `nodeid: ${id}`));
    const cluster = block('cluster', 'name: shop', block('clusternodes', ...nodes), block('cman', 'two_node: 1'));
    const cman = cluster + service('corosync_cman') + block('quorum', 'provider: quorum_cman');
    for (const [text, transport] of [
      [MULTICAST, 'udp'],
      [UNICAST, 'udpu'],
    ]) {
      const { config } = await load(text + cman);
      expect(config.totem).to.include({ clusterName: 'shop', transport, tokenMs: 1000, cryptoCipher: 'none' });
      expect(config.localNode.nodeId).to.equal(2);
      expect(config.quorum).to.include({ provider: 'quorum_cman', twoNode: true });
    }
    const { totem: encrypted } = (await load(totem(group(0)) + cman)).config;
    expect(encrypted).to.deep.include({ cryptoCipher: 'aes256-gcm', keySource: { file: '/etc/corosync/authkey' } });
  });

  it('include those of Corosync 2 with a nodelist, for a conversion', async () => {
    const listed = (...more: string[]): string =>
      block(
        'nodelist',
        ...[1, 2].map((id) => block('node', `ring0_addr: 192.168.0.${id}`, ...more.map((line) => line + id))),
      );
    const encrypted = totem('secauth: on', 'transport: udpu') + listed('nodeid: ') + block('qb', 'ipc_type: socket');
    expect(await refusal(encrypted)).to.contain('chorale config convert');
    const one = await converted(encrypted);
    expect(one.totem).to.include({ transport: 'udpu', cryptoCipher: 'aes256-gcm', tokenMs: 1000 });
    expect(one.entries.find(({ path }) => path === 'system.qb_ipc_type')?.value).to.equal('socket');
    const rings = totem(OFF, 'transport: udpu', 'rrp_mode: active', ring(0), ring(1, 'mcastport: 6000'));
    const two = await converted(rings + listed('ring1_addr: 192.168.1.'));
    expect(two.totem).to.include({ transport: 'knet', linkMode: 'active', cryptoCipher: 'none' });
    expect(two.totem.links!.map(({ mcastPort }) => mcastPort)).to.deep.equal([5405, 6000]);
    expect(two.nodes.map(({ nodeId }) => nodeId)).to.deep.equal([1, 2]);
  });

  it('keep their node id, exact address and broadcast', async () => {
    const idWith = async (line: string) => (await load(totem(OFF, line, group(0)))).config.localNode.nodeId;
    expect(await idWith('nodeid: 7')).to.equal(7);
    expect(await idWith('nodeid:')).to.equal(0xc0a80002);
    expect(await idWith('clear_node_high_bit: yes')).to.equal(0x40a80002);
    const { config } = await load(totem(OFF, ring(0, 'broadcast: yes')).replace('.0.0', '.0.99'));
    expect(config.totem.interface).to.include({ bindAddress: '192.168.0.99', broadcast: true });
    expect(await refusal(MULTICAST.replace('.0.0', '.5.0'))).to.match(
      /^\S+:7: totem.interface.bindnetaddr: .*no address of this host.*$/,
    );
  });

  it('may have comments where the old versions ignored them', async () => {
    const commented = (text: string): string => text.replace(/(\{|\}|: [\d.]+)$/gm, '$1 # why: see above');
    mkdirSync(join(directory, 'service.d'));
    saved(commented(service('own')), 'service.d/own');
    const text = commented(totem(OFF, 'token: 4000', group(0)));
    for (const { totem: found, services } of [(await load(text)).config, await converted(text)]) {
      expect(found.tokenMs).to.equal(4000);
      expect(found.interface.mcastAddress).to.equal('239.1.1.1');
      expect(services).to.have.length(7);
    }
    expect(await refusal(text.replace(OFF, `${OFF} # for now`))).to.include('counts as "on"');
    expect(await refusal(commented(conf()))).to.include('a line of its own');
  });

  it('have their members as the nodelist, but not with multicast', async () => {
    for (const { nodes, localNode } of [(await load(UNICAST)).config, await converted(UNICAST)]) {
      expect(nodes.map(({ nodeId }) => nodeId)).to.deep.equal([0xc0a80001, 0xc0a80002]);
      expect(localNode.position).to.equal(1);
    }
    const { config, warnings } = await load(totem(OFF, members(0).replace('\n', '\nmcastaddr: 239.1.1.1\n')));
    expect(config.nodes).to.have.length(1);
    expect(warnings.join()).to.include('member: is ignored');
  });

  for (const line of ['', 'secauth: on', 'secauth: no', 'crypto_cipher: none', `${OFF}\ncrypto_hash: sha1`]) {
    it(`never run unencrypted with ${JSON.stringify(line)}`, async () => {
      const text = totem(line, group(0));
      expect(await refusal(text)).to.match(/"crypto_cipher: aes256-gcm".*chorale config convert/);
      expect((await converted(text)).totem).to.deep.include({
        cryptoCipher: 'aes256-gcm',
        keySource: { file: '/etc/corosync/authkey' },
      });
    });
  }

  it('get knet links in place of a redundant ring', async () => {
    const unicast = totem(OFF, 'rrp_mode: active', 'transport: udpu', members(1), members(0));
    const multicast = totem(OFF, 'rrp_mode: active', group(0), group(1));
    const nodes = [1, 2].map((host) => [`192.168.0.${host}`, `192.168.1.${host}`]);
    for (const text of [unicast, multicast]) expect(await refusal(text)).to.include('"transport: knet"');
    for (const config of [await converted(unicast), await converted(multicast, ...nodes)]) {
      expect(config.totem).to.include({ transport: 'knet', linkMode: 'active' });
      expect(config.nodes.map(({ addresses }) => addresses)).to.deep.equal(nodes);
    }
    expect((await converted(multicast)).remarks).to.include('only the first ring');
  });

  it('never take this node for the whole cluster', async () => {
    const quorum = (...lines: string[]): string =>
      MULTICAST + block('quorum', 'provider: corosync_votequorum', ...lines);
    expect(await refusal(quorum())).to.include('expected_votes: is missing');
    expect((await load(quorum('expected_votes: 5', 'votes: 2'))).config.quorum).to.include({
      expectedVotes: 5,
      votes: 2,
    });
    expect((await load(quorum('expected_votes: 1'))).warnings.join()).to.include('quorate alone');
    expect(await refusal(MULTICAST + service('corosync_cman'))).to.include('needs a list of the nodes');
    const misspelled = block('nodelst', block('node', 'ring0_addr: 192.168.0.2'));
    expect(await refusal(MULTICAST + misspelled)).to.include('write it as nodelist');
  });

  it("get votequorum in place of ykd and of Pacemaker's plugin", async () => {
    const [ykd, pacemaker] = [UNICAST.replace('threads: 0', 'vsftype: ykd'), UNICAST + service('pacemaker')];
    expect(await refusal(ykd)).to.include('corosync_votequorum');
    expect((await load(pacemaker)).warnings.join()).to.include('corosync_votequorum');
    expect(await servicesOf(pacemaker + block('service', 'name: pacemaker', 'use_logd: no'))).to.deep.equal(SIX);
    for (const text of [ykd, pacemaker])
      expect((await converted(text)).quorum.provider).to.equal('corosync_votequorum');
  });

  it('load the services of aisexec and of service.d, each once', async () => {
    mkdirSync(join(directory, 'service.d'));
    saved(service('own'), 'service.d/own');
    const text = MULTICAST + service('openais_ckpt') + service('corosync_cpg');
    expect(await servicesOf(text)).to.have.members([...SIX, 'own']);
    expect((await converted(text)).services).to.have.length(7);
    expect(await servicesOf(text + block('aisexec', 'defaultservices: no'))).to.deep.equal(['openais_ckpt', 'own']);
    expect(await servicesOf(conf().replace('10.0.0.1', '192.168.0.2'))).to.deep.equal([]);
  });

  it('admit the group of aisexec only after a conversion', async () => {
    const text = MULTICAST + block('aisexec', 'group: ais');
    expect((await load(text)).config.uidgid.gids).to.deep.equal([]);
    expect((await converted(text)).uidgid.gids).to.deep.equal([39]);
  });

  it('start AMF with the amf.conf beside them, and with the host name', async () => {
    const text = UNICAST + service('openais_amf_v2') + block('amf', 'mode: enabled');
    for (const { services, localNode } of [(await load(text)).config, await converted(text)]) {
      expect(services[0]).to.deep.include({ name: 'openais_amf', settings: { config: join(directory, 'amf.conf') } });
      expect(localNode.name).to.equal('n2');
    }
    expect(await servicesOf(text.replace('enabled', 'disabled'))).to.deep.equal(SIX);
  });

  it('may have an amf.conf that names its nodes after their hosts', () => {
    const node = block('safAmfNode = n2', 'saAmfNodeSuFailOverProb=9', 'saAmfNodeSuFailoverMax=1');
    const text = portableText(block('safAmfCluster = shop', 'saAmfClusterStartupTimeout=9', node));
    expect(readConfiguration(text, 'amf.conf').nodes[0]!.host).to.equal('n2');
    expect(portableText(text)).to.equal(text);
  });
});
