import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { claimantOf } from '../../../../core/daemon/claimant.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import { withStateDir } from '../../../../core/daemon/config/system.js';
import { claimStateDirectory } from '../../../../core/daemon/state/claim.js';
import { upgradeSteps } from '../../../../core/migrations/files/upgrade-steps.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { checkConfiguration } from '../../../../core/roles/check.js';
import { execFileSync } from '../../../support/commands.js';
import { RELEASES } from '../../../system/released/releases.js';
import { clusterConf, nodeElements } from '../../daemon/config/cluster-conf.js';
import { fakeHost, nodelist } from '../../daemon/config/host.js';

const block = (name: string, ...lines: string[]): string => `${name} {\n${lines.join('\n')}\n}\n`;
const service = (name: string): string => block('service', `name: ${name}`);
const VOTES = 'provider: corosync_votequorum';
const PAIR = nodelist('10.0.0.1', '10.0.0.2');

/** Without arguments, no step applies. */
function conf(
  rest = '',
  { totem = 'secauth: on', quorum = VOTES, nodes = nodelist('10.0.0.1', '10.0.0.2', '10.0.0.3') } = {},
) {
  return block('totem', 'version: 2', 'cluster_name: test', totem) + nodes + block('quorum', quorum) + rest;
}

const xml = (more = '', inNode = ''): string =>
  clusterConf(`<cman transport="udpu"/><logging to_logfile="no"/>${more}`, { nodes: nodeElements(3, inNode) });
const NO_KEY = 'without encryption';
const EQUAL = 'make the files of all nodes equal';
const DEVICES = '<fencedevices><fencedevice name="d" agent="fence_dummy"/></fencedevices>';
const METHOD = '<fence><method name="m"><device name="d"/></method></fence>';
const LISTED = '<service name="chorale/fence"/><service name="chorale/rgmanager"/>';
const fabric = (setting = ''): string =>
  service('chorale/fence') +
  block(
    'fencing',
    setting,
    block('device', 'name: d', 'agent: fence_scsi'),
    block('node', 'nodeid: 1', block('unfence', block('device', 'name: d'))),
  );
const satellite = (line = ''): string =>
  block('totem', 'version: 2', 'cluster_name: test') +
  block('satellite', 'nodeid: 1001', 'keyfile: own.key', 'parents: 10.0.0.2', line);
const members = [1, 2].map((host) => block('member', `memberaddr: 10.0.0.${host}`));
const clusterNodes = [1, 2].map((id) => block('clusternode', `name: 10.0.0.${id}`, `nodeid: ${id}`));

/** A name, a file, and some words of each step that applies to it. */
const FILES: readonly (readonly [string, string, ...string[]])[] = [
  ['three nodes with a key', conf()],
  ['no encryption', conf('', { totem: 'crypto_cipher: none' }), NO_KEY],
  ['a trusted network', conf('', { totem: 'secauth: off' })],
  ['no coordination', conf(block('system', 'coordination: no')), 'cluster_map: no'],
  ['neither coordination nor the map', conf(block('system', 'coordination: no', 'cluster_map: no'))],
  ['udp', conf('', { totem: 'secauth: off\ntransport: udp' }), 'block_unlisted_ips'],
  [
    'udpu for any address',
    conf('', { totem: 'secauth: off\ntransport: udpu\nblock_unlisted_ips: no' }),
    'cluster_name',
  ],
  ['iba', conf('', { totem: 'secauth: off\ntransport: iba' }), 'InfiniBand'],
  ['a fabric device', conf(fabric()), 'quorum_loss_delay'],
  ['a fabric device with a delay', conf(fabric('quorum_loss_delay: 5'))],
  ['a grant', conf(block('access', 'uid: 1000', 'services: cpg')), 'primary group 0'],
  ['a parent', conf(block('satellites', 'keyfile: /key', 'nodeids: 1000-1999')), 'satellites.tail'],
  ['a satellite', satellite(), 'prefer: yes'],
  ['a satellite that prefers a parent', satellite('prefer: yes')],
  ['two_node', conf('', { nodes: PAIR, quorum: `${VOTES}\ntwo_node: 1` }), 'on a pair'],
  ['two nodes without a provider', conf('', { nodes: PAIR, quorum: '' }), 'on a pair'],
  ['two nodes that need each other', conf('', { nodes: PAIR })],
  ['AMF without fencing', conf(service('chorale/amf')), '"fencing": false'],
  ['AMF with fencing', conf(service('chorale/amf') + service('chorale/fence'))],
  ['LCK', conf(service('openais_lck')), 'minority'],
  ['LCK that requires quorum', conf(service('chorale/lck') + block('ais', 'require_quorum: yes'))],
  [
    'LCK without a provider',
    conf(service('chorale/lck') + block('ais', 'require_quorum: yes'), { quorum: '' }),
    'minority',
  ],
  ['LCK for every partition', conf(service('chorale/lck') + block('ais', 'require_quorum: no'), { quorum: '' })],
  ['a plugin', conf(service('./own.js')), 'your own plugins'],
  ['HTTP', conf(block('system', 'http: 127.0.0.1:9165')), 'Prometheus'],
  ['HTTP with a token', conf(block('system', 'http: 127.0.0.1:9165', 'http_token_file: /token'))],
  ['a log file', conf(block('logging', 'to_logfile: yes', 'logfile: /log')), 'log files'],
  [
    'a managed file with settings',
    conf(block('system', 'manage_config: yes') + block('service_settings', block('shop', 'a: b'))),
    '0600',
  ],
  ['a key with the name of a document', conf(block('cluster', 'document: text'))],
  ['a cluster.conf', xml(), NO_KEY, EQUAL],
  ['a cluster.conf with a key', xml('<totem keyfile="/key"/>'), 'keep the files'],
  ['a cluster.conf with at_start', xml('<ais require_quorum="at_start"/>'), NO_KEY, EQUAL, 'minority'],
  ['a quorum disk', xml('<quorumd label="q"/>'), NO_KEY, EQUAL, 'quorum disk'],
  [
    'implied plugins',
    xml(`${DEVICES}<rm><service name="s"/></rm>`, METHOD),
    NO_KEY,
    EQUAL,
    '<fence> methods',
    '<rm disabled',
  ],
  ['listed plugins', xml(`${LISTED}${DEVICES}<rm><service name="s"/></rm>`, METHOD), NO_KEY, EQUAL],
  ['a server', xml(`${LISTED}<rm><service name="s"><apache name="a"/></service></rm>`), NO_KEY, EQUAL, 'autostart'],
  [
    'Corosync 1 with members and a cluster section',
    block(
      'totem',
      'version: 2',
      'threads: 0',
      'secauth: off',
      'transport: udpu',
      block('interface', 'ringnumber: 0', 'bindnetaddr: 10.0.0.0', ...members),
    ) +
      block('logging', 'to_logfile: no') +
      block('quorum', 'provider: quorum_cman') +
      block('cluster', 'name: test', block('clusternodes', ...clusterNodes)),
    'keep the files',
    'member sections',
  ],
];

describe('the upgrade steps of "choraled -t"', () => {
  let directory: string;
  let stateDir: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-steps-'));
    stateDir = join(directory, 'state-1');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  function unpack(commit = '96463253'): void {
    const archive = join(import.meta.dirname, `../../../system/released/${commit}/state.tar.gz`);
    execFileSync('tar', ['-xzf', archive, '--no-same-owner', '-C', directory, 'state-1']);
  }

  function saved(text: string): string {
    writeFileSync(join(directory, 'node.conf'), text);
    return join(directory, 'node.conf');
  }

  const load = async (text: string): Promise<ClusterConfig> =>
    withStateDir((await loadConfig(saved(text), fakeHost())).config, stateDir);

  function expectSteps(config: ClusterConfig, words: readonly string[], warnings: string[] = []): void {
    const [first, ...steps] = upgradeSteps(config, warnings);
    expect(first).to.include('upgrade: this node last ran 0.7.0 or earlier');
    expect(steps, steps.join('\n')).to.have.length(words.length);
    for (const [at, step] of steps.entries()) expect(step).to.include(words[at]);
  }

  for (const [name, text, ...words] of FILES) {
    it(`for ${name}: ${words.join(', ') || 'none'}`, async () => {
      unpack();
      expectSteps(await load(text), words);
    });
  }

  it('have those for LDAP, and none about equal files', async () => {
    unpack();
    const config = await load(xml('<totem keyfile="/key"/>'));
    expectSteps({ ...config, file: 'ldap://server/dc=test' }, ['StartTLS']);
  });

  it("announce the move from Corosync's directory, unless the data stays", async () => {
    unpack();
    const config = await load(conf());
    const standardDirs = { corosync: stateDir, chorale: join(directory, 'new') };
    const moving = { ...config, system: { ...config.system, standardDirs } };
    expectSteps(moving, ['/var/lib/chorale']);
    expectSteps(moving, [], [`the node keeps its data in ${stateDir}`]);
  });

  const affected = RELEASES.slice(0, RELEASES.findIndex(({ version }) => version === '0.7.0') + 1);
  for (const { version, commit } of affected.filter(({ hasClusterMap }) => hasClusterMap)) {
    it(`appear for the state of ${version}, until this release has used it`, async () => {
      unpack(commit);
      const config = await load(conf());
      expectSteps(config, []);
      await (await claimStateDirectory(claimantOf(config), silentLogger)).release();
      expect(upgradeSteps(config, [])).to.deep.equal([]);
    });
  }

  it("do not appear on a new host, nor with Corosync's files, a restored log or a state that was moved aside", async () => {
    const config = await load(conf(service('./own.js')));
    expect(upgradeSteps(config, [])).to.deep.equal([]);
    mkdirSync(join(stateDir, 'coordination.node1.durable'), { recursive: true });
    for (const name of ['ringid_1', 'ev_tracking', 'lock', 'owner_1.bak', 'clustermap.node1.keys-test.replaced-2027'])
      writeFileSync(join(stateDir, name), '');
    expect(upgradeSteps(config, [])).to.deep.equal([]);
  });

  it('repeat no warning, create nothing, and leave the result as it is', async () => {
    unpack();
    const totem = `transport: udpu\n${block('interface', `mcastport: ${reservePort()}`)}`;
    const rest = block('system', `state_dir: ${stateDir}`, 'sched_rr: no', 'coordination: no');
    const file = saved(
      conf(rest, { totem, nodes: nodelist('127.0.0.1', '127.0.0.2'), quorum: `${VOTES}\ntwo_node: 1` }),
    );
    const names = readdirSync(stateDir);
    const { exitCode, lines } = await checkConfiguration(file, undefined);
    expect(exitCode, lines.join('\n')).to.equal(0);
    expect(lines.filter((line) => line.includes('chorale fence ack'))).to.have.length(1);
    expect(lines.at(-2)).to.match(/^upgrade: with system.coordination off/);
    expect(lines.at(-1)).to.include(': good: ');
    expect(readdirSync(stateDir)).to.deep.equal(names);
  });
});
