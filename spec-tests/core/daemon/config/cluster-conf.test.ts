import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { CLUSTER_DOCUMENT_KEY } from '../../../../core/base/cluster-document.js';
import type { DocumentNode } from '../../../../core/daemon/config/cluster-conf/document.js';
import { effectiveSettings } from '../../../../core/daemon/config/effective.js';
import { ConfigError, Report } from '../../../../core/daemon/config/errors.js';
import { reloadConfig } from '../../../../core/daemon/config/reload.js';
import { contentOf } from '../../../../core/daemon/config/sources/content.js';
import { FileSource } from '../../../../core/daemon/config/sources/file.js';
import { sectionsOf as readSections } from '../../../../core/daemon/config/sources/sections.js';
import { RUN_SEED, times } from '../../../support/effort.js';
import {
  CLUSTER_CONF,
  clusterConf,
  clusterFailure,
  keyOf,
  loadCluster,
  nodeElements,
  sectionsOf,
} from './cluster-conf.js';
import { fakeHost } from './host.js';

/** What a key of the model's cmap entries is. */
const entry = async (text: string, path: string, host = {}): Promise<unknown> =>
  (await loadCluster(text, host)).config.entries.find((one) => one.path === path)?.value;

describe('cluster.conf: the ring', () => {
  it('has the nodes, votes and times of cman', async () => {
    const nodes = '<clusternode name="10.0.0.1" nodeid="4" votes="2"/><clusternode name="n2" nodeid="9"/>';
    const host = { names: { n2: ['10.0.0.2'] } };
    const { config, warnings } = await loadCluster(clusterConf('', { nodes }), host);
    expect(warnings).to.deep.equal([]);
    expect(config.nodes.map(({ nodeId, name, address, votes }) => [nodeId, name, address, votes])).to.deep.equal([
      [4, '10.0.0.1', '10.0.0.1', 2],
      [9, 'n2', '10.0.0.2', 1],
    ]);
    const { transport, clusterName, configVersion, tokenMs, joinMs, consensusMs, keySource } = config.totem;
    expect({ transport, clusterName, configVersion, keySource }).to.deep.equal({
      transport: 'udp',
      clusterName: 'alpha',
      configVersion: 3n,
      keySource: undefined,
    });
    expect([tokenMs, joinMs, consensusMs]).to.deep.equal([10000, 60, 2000]);
  });

  it('waits longer for agreement with more than two nodes, and no longer for a token', async () => {
    const times = async (more: string, count: number): Promise<number[]> => {
      const { totem } = (await loadCluster(clusterConf(more, { nodes: nodeElements(count) }))).config;
      return [totem.tokenMs, totem.consensusMs];
    };
    expect(await times('', 4)).to.deep.equal([10000, 12000]);
    expect(await times('<totem token="600"/>', 2)).to.deep.equal([600, 200]);
    expect(await times('<totem token="5000" consensus="7000"/>', 3)).to.deep.equal([5000, 7000]);
  });

  it('multicasts to the address of its name or number', async () => {
    const group = async (cman: string): Promise<string | undefined> =>
      (await loadCluster(clusterConf(cman))).config.totem.interface.mcastAddress;
    expect(await group('')).to.equal('239.192.12.109');
    expect(await group('<cman cluster_id="3169"/>')).to.equal('239.192.12.109');
    expect(await group('<cman cluster_id="255"/>')).to.equal('239.192.0.0');
    expect(await group('<cman><multicast addr="239.1.2.3"/></cman>')).to.equal('239.1.2.3');
    expect(await group('<cman broadcast="yes"/>')).to.equal('255.255.255.255');
    expect(await group('<cman transport="udpb"/>')).to.equal('255.255.255.255');
    expect(await group('<cman transport="udpb" broadcast="no"/>')).to.equal('255.255.255.255');
    expect(await group('<cman transport="udpu"/>')).to.equal(undefined);
    // FNV-1a of "alpha" is 0x5d8b6dab: 0x3020 folded.
    expect(await group('<cman hash_cluster_id="yes"/>')).to.equal('239.192.48.80');
    expect(await group('<cman hash_cluster_id="yes" upgrading="yes"/>')).to.equal('239.192.12.109');
    expect(await group('<cman hash_cluster_id="true"/>')).to.equal('239.192.12.109');
  });

  it('takes port and hops from where they may stand', async () => {
    const { config } = await loadCluster(clusterConf('<cman port="6809"><multicast ttl="3" port="1"/></cman>'));
    expect(config.totem.interface).to.include({ mcastPort: 6809, ttl: 3 });
    const second = await loadCluster(clusterConf('<cman><multicast port="7000"/></cman>'));
    expect(second.config.totem.interface.mcastPort).to.equal(7000);
  });

  it('is sealed with the key file, unless it says otherwise', async () => {
    const sealing = async (more: string): Promise<unknown[]> => {
      const { config, warnings } = await loadCluster(clusterConf(more));
      return [config.totem.cryptoCipher, config.totem.keySource, warnings.length];
    };
    expect(await sealing('<cman keyfile="/etc/key"/>')).to.deep.equal(['aes256-gcm', { file: '/etc/key' }, 0]);
    expect(await sealing('<cman keyfile="/etc/key"/><totem secauth="off"/>')).to.deep.equal(['none', undefined, 0]);
    expect(await sealing('<totem secauth="on"/>')).to.deep.equal(['none', undefined, 1]);
  });

  it('overlooks blanks around values', async () => {
    const { config } = await loadCluster(
      clusterConf('<cman transport="udpu " port=" 6000"/>').replace('alpha', ' alpha'),
    );
    expect(config.totem).to.include({ clusterName: 'alpha', transport: 'udpu' });
    expect(config.totem.interface.mcastPort).to.equal(6000);
  });

  it('has a second ring as a second link', async () => {
    const nodes = nodeElements(2).replace(
      /name="10.0.0.(\d)"(.*?)><\//g,
      'name="10.0.0.$1"$2><altname name="10.1.0.$1" port="5500"/></',
    );
    const { config, warnings } = await loadCluster(clusterConf('<cman transport="udpu"/>', { nodes }));
    expect(config.totem.transport).to.equal('knet');
    expect(config.totem.links!.map(({ mcastPort }) => mcastPort)).to.deep.equal([5405, 5500]);
    expect(config.nodes[1]!.addresses).to.deep.equal(['10.0.0.2', '10.1.0.2']);
    expect(warnings.join('\n')).to.match(/cluster\.conf:5:42: .*knet links/);
  });

  it('counts votes as cman does', async () => {
    const root = await sectionsOf(clusterConf('<cman two_node="1" expected_votes="1"/>'));
    expect(['provider', 'two_node', 'expected_votes'].map((key) => keyOf(root, `quorum.${key}`))).to.deep.equal([
      'quorum_cman',
      '1',
      '1',
    ]);
    expect(keyOf(root, 'service.name')).to.equal('chorale/cman');
    expect(keyOf(root, 'service.ver')).to.equal('0');
  });

  for (const [votes, cman] of [
    ['', { expected_votes: '3' }],
    ['votes="2"', { expected_votes: '4' }],
    ['votes="0"', { two_node: '1', expected_votes: '1' }],
  ] as const) {
    it(`lets a quorum disk with votes replace two_node: <quorumd ${votes}>`, async () => {
      const text = clusterConf(`<cman two_node="1" expected_votes="1"/><quorumd label="shop" ${votes}/>`);
      const [, , children] = JSON.parse((await entry(text, CLUSTER_DOCUMENT_KEY)) as string) as DocumentNode;
      expect(children.find(([name]) => name === 'cman')![1]).to.deep.equal({ ...cman, cluster_id: '3169' });
      const { config, warnings } = await loadCluster(text);
      expect(config.quorum).to.include({ twoNode: 'two_node' in cman, expectedVotes: Number(cman.expected_votes) });
      expect(warnings.join()).to.match(
        'two_node' in cman ? /^$/ : /cman\/@two_node: is ignored.*expected_votes="[34]"/,
      );
    });
  }
});

describe('cluster.conf: the node', () => {
  it('logs as cman does, to a file where there is a directory for it', async () => {
    const { logging } = (await loadCluster(clusterConf())).config;
    expect(logging).to.include({ syslogFacility: 'local4', timestamp: 'on', toLogfile: false });
    const other = (await loadCluster(clusterConf(), { directories: ['/var/log/cluster'] })).config.logging;
    expect(other).to.include({ toLogfile: true, logfile: '/var/log/cluster/corosync.log' });
    const own =
      '<logging logfile="/tmp/a" syslog_priority="err"><logging_daemon name="corosync" to_syslog="no"/></logging>';
    const { config, warnings } = await loadCluster(clusterConf(own));
    expect(config.logging).to.include({ logfile: '/tmp/a', toSyslog: false, syslogPriority: 'error' });
    expect(warnings).to.deep.equal([]);
  });

  it('has subsystems of their own level, and what other daemons are told', async () => {
    const text = clusterConf(
      '<logging><logging_daemon name="corosync" subsys="TOTEM" debug="on"/><logging_subsys subsys="CPG" to_syslog="no"/>' +
        '<logging_daemon name="fenced" debug="on"/></logging>',
    );
    const { subsystems } = (await loadCluster(text)).config.logging;
    expect([subsystems.get('TOTEM')?.debug, subsystems.get('CPG')?.toSyslog]).to.deep.equal(['on', false]);
    expect(await entry(text, 'logging.logging_daemon.fenced.debug')).to.equal('on');
  });

  it("gives the resource manager rgmanager's settings, the most specific ones last", async () => {
    const targetsOf = async (logging: string) => {
      const more = `<service name="chorale/rgmanager"/><rm log_level="3" log_facility="local6"/>${logging}`;
      return (await loadCluster(clusterConf(more))).config.logging.subsystems.get('RGMANAGER');
    };
    expect(await targetsOf('')).to.include({ syslogPriority: 'error', syslogFacility: 'local6' });
    const daemon = '<logging_daemon name="rgmanager" logfile="/tmp/rm" syslog_facility="local2"/>';
    const targets = await targetsOf(`<logging syslog_priority="notice" to_logfile="yes">${daemon}</logging>`);
    expect(targets).to.include({ syslogPriority: 'notice', syslogFacility: 'local2', logfile: '/tmp/rm' });
  });

  it('loads the six SA Forum services, each once, unless the file or cman_tool -A leaves them out', async () => {
    const countWith = async (more: string, variables = {}): Promise<number> =>
      (await loadCluster(clusterConf(more), { variables })).config.services.length;
    for (const more of ['', '<service name="chorale/lck"/>', '<cman disable_openais="0"/>'])
      expect(await countWith(more)).to.equal(7);
    expect(await countWith('<cman disable_openais="1"/>')).to.equal(1);
    expect(await countWith('', { COROSYNC_DEFAULT_CONFIG_IFACE: 'xmlconfig:cmanpreconfig' })).to.equal(1);
  });

  it('lets users in, and loads service engines', async () => {
    const more =
      '<uidgid uid="7"/><uidgid gid="9"/><service name="openais_lck" ver="0"/><service name="corosync_quorum"/>';
    const { uidgid, services } = (await loadCluster(clusterConf(more))).config;
    expect(uidgid).to.deep.equal({ uids: [7], gids: [9] });
    expect(services.filter(({ isImplied }) => !isImplied).map(({ name }) => name)).to.deep.equal([
      'chorale/cman',
      'openais_lck',
    ]);
  });

  it('has for programs what cman adds to it: its number, and what upgrading means to others', async () => {
    const added = async (cman: string): Promise<unknown> => {
      const [, , elements] = JSON.parse(
        (await entry(clusterConf(cman), CLUSTER_DOCUMENT_KEY)) as string,
      ) as DocumentNode;
      return Object.fromEntries(elements.map(([name, attributes]) => [name, attributes]));
    };
    expect(await added('')).to.deep.equal({ clusternodes: {}, cman: { cluster_id: '3169' } });
    expect(await added('<cman cluster_id="5"/>')).to.deep.include({ cman: { cluster_id: '5' } });
    const hashed = { hash_cluster_id: 'ON', cluster_id: `${0x3020}` };
    expect(await added('<cman hash_cluster_id="ON"/>')).to.deep.include({ cman: hashed });
    expect(await added('<cman upgrading="yes"/><group groupd_compat="2"/>')).to.deep.equal({
      clusternodes: {},
      group: { groupd_compat: '2' },
      clvmd: { interface: 'cman' },
      cman: { upgrading: 'yes', cluster_id: '3169', disallowed: '1' },
    });
  });

  it('is refused when there is no room for what programs need of it', async () => {
    const { message } = await clusterFailure(clusterConf(`<rm log_level="${'1'.repeat(500_000)}"/>`));
    expect(message).to.match(/cluster: is \d+ bytes long as JSON.*make it shorter/);
  });

  it('keeps the whole tree for programs', async () => {
    const more =
      '<!-- a --><rm log_level="6"><service name="a &amp; b">text<ip address="1"/><ip address="2"/></service></rm><own/>';
    const document = JSON.parse((await entry(clusterConf(more), CLUSTER_DOCUMENT_KEY)) as string) as unknown[];
    expect(document[0]).to.equal('cluster');
    expect(document[1]).to.deep.equal({ name: 'alpha', config_version: '3' });
    expect((document[2] as unknown[]).slice(0, 2)).to.deep.equal([
      [
        'rm',
        { log_level: '6' },
        [
          [
            'service',
            { name: 'a & b' },
            [
              ['ip', { address: '1' }, []],
              ['ip', { address: '2' }, []],
            ],
          ],
        ],
      ],
      ['own', {}, []],
    ]);
  });

  it('shows the elements of other programs, and of a password only whether it is the same', async () => {
    const shown = async (password: string, key = 'passwd') => {
      const more = `<fencedevices><fencedevice port="7" passwd="${password}"/></fencedevices>`;
      return effectiveSettings((await loadCluster(clusterConf(more))).config).get(
        `cluster.fencedevices.fencedevice.${key}`,
      );
    };
    expect(await shown('one'))
      .to.match(/^\(not shown\) \w{8}$/)
      .and.equal(await shown('one'));
    expect(await shown('one', 'port')).to.equal('7');
    expect(await shown('two')).to.not.equal(await shown('one'));
  });

  it('takes a newer file at a reload only', async () => {
    const version = async (number: number) =>
      (await loadCluster(clusterConf().replace('version="3"', `version="${number}"`))).config;
    const running = await version(9);
    expect(reloadConfig(running, await version(10)).config.totem.configVersion).to.equal(10n);
    for (const number of [9, 8]) {
      const next = await version(number);
      expect(() => reloadConfig(running, next)).to.throw(
        ConfigError,
        /config_version: "\d": has to be larger than .*, 9; raise it/,
      );
    }
  });
});

describe('cluster.conf: what the start of a node says', () => {
  it('goes before the file', async () => {
    const variables = {
      CMAN_CLUSTER_NAME: 'beta',
      CMAN_IP_PORT: '6000',
      CMAN_MCAST_ADDR: '239.9.9.9',
      CMAN_KEYFILE: '/etc/other',
      CMAN_EXPECTEDVOTES: '7',
      CMAN_VOTES: '3',
      CMAN_NODEID: '55',
    };
    const { config } = await loadCluster(clusterConf('<cman port="1" keyfile="/etc/key"/>'), { variables });
    expect(config.totem)
      .to.include({ clusterName: 'beta' })
      .and.deep.include({ keySource: { file: '/etc/other' } });
    expect(config.totem.interface).to.include({ mcastPort: 6000, mcastAddress: '239.9.9.9' });
    expect(config.localNode).to.include({ nodeId: 55, votes: 3 });
    expect(config.quorum.expectedVotes).to.equal(7);
  });

  it('may name the node, which has to be there', async () => {
    const local = ['10.0.0.1', '10.0.0.2'];
    const own = async (name: string) =>
      (await loadCluster(clusterConf(), { local, variables: { CMAN_NODENAME: name } })).config.localNode.nodeId;
    expect(await own('10.0.0.2')).to.equal(2);
    const error = await clusterFailure(clusterConf(), { variables: { CMAN_NODENAME: 'n7' } });
    expect(error.message).to.match(/^CMAN_NODENAME: .*no clusternode is called "n7"/);
  });

  it('may ask for the services of openais', async () => {
    const variables = { COROSYNC_DEFAULT_CONFIG_IFACE: 'xmlconfig:cmanpreconfig:openaisserviceenablestable' };
    const { services } = (await loadCluster(clusterConf('<service name="openais_ckpt"/>'), { variables })).config;
    expect(services.map(({ name }) => name).sort()).to.deep.equal([
      'chorale/cman',
      'openais_ckpt',
      'openais_clm',
      'openais_evt',
      'openais_lck',
      'openais_msg',
      'openais_tmr',
    ]);
  });
});

describe('cluster.conf: what is wrong with it', () => {
  for (const [what, text, ...messages] of [
    [
      'a node without a number',
      clusterConf('', { nodes: '<clusternode name="10.0.0.1"/>' }),
      /conf:5:1: .*needs nodeid=/,
    ],
    ['a node without a name', clusterConf('', { nodes: '<clusternode nodeid="1"/>' }), /conf:5:1: .*needs name=/],
    ['no nodes', clusterConf('', { nodes: '' }), /conf:2:1: clusternodes: there are no nodes; add <clusternodes>/],
    [
      'a misspelt element without which there is nothing',
      clusterConf().replaceAll('clusternodes', 'clusternods'),
      /conf:4:1: clusternods: .*did you mean <clusternodes>/,
    ],
    ['a long name', clusterConf().replace('alpha', 'x'.repeat(16)), /conf:2:10: cluster\/@name: .*1 to 15 characters/],
    [
      'a transport that is none',
      clusterConf('<cman transport="tcp"/>'),
      /conf:3:7: .*must be udp, udpb, udpu, rdma or knet/,
    ],
    ['two transports', clusterConf('<cman transport="udp" broadcast="yes"/>'), /contradicts broadcast="yes"/],
    ['a transport in the wrong place', clusterConf('<totem transport="udpu"/>'), /write <cman transport="udpu"\/>/],
    ['a number that is none', clusterConf('<totem token="soon"/>'), /conf:3:8: totem\.token: "soon": must be a whole/],
    ['a cluster id that is none', clusterConf('<cman cluster_id="70000"/>'), /from 1 to 65535/],
    [
      'a second ring that one node lacks',
      clusterConf('', { nodes: nodeElements(2).replace('></', '><altname name="10.1.0.1"/></') }),
      /conf:6:2: .*needs <altname name="HOST"\/>/,
    ],
    [
      'two_node with three',
      clusterConf('<cman two_node="1"/>', { nodes: nodeElements(3) }),
      /conf:3:7: cman\/@two_node: .*exactly two nodes/,
    ],
    ['another file', '<html></html>', /conf:1:1: a cluster\.conf is one <cluster>, but this is <html>/],
  ] as const) {
    it(`${what} is an error with its place`, async () => {
      const { problems, message } = await clusterFailure(text);
      expect(problems, message).to.have.length(1);
      for (const expected of messages) expect(message).to.match(expected);
    });
  }

  it('unknown names get a warning, except the elements of other programs', async () => {
    const more = '<cman own="1"/><own a="b"/><uidgid uid="7" own="1"/><rm own="1"/><loging debug="on"/>';
    const { warnings } = await loadCluster(clusterConf(more, { attributes: 'own="1"' }));
    expect(warnings.map((text) => text.split(': ')[1])).to.deep.equal([
      'cluster/@own',
      'cman/@own',
      'uidgid/@own',
      'rm/@own',
      'loging',
    ]);
    expect(warnings[4]).to.match(/conf:3:\d+: loging: .*did you mean <logging>/);
  });

  it('no version gets a remark', async () => {
    const { warnings } = await loadCluster(clusterConf().replace(/config_version="3"/, ''));
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.match(/conf:2:1: .*config_version/);
  });
});

describe('cluster.conf as people save it', () => {
  let directory: string;
  let file: string;
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'chorale-cluster-conf-'));
    file = join(directory, 'cluster.conf');
  });
  after(() => rm(directory, { recursive: true }));

  /** The cluster's name as read from a file, and the remarks. */
  const read = async (
    content: string | Buffer,
    path = file,
  ): Promise<[name: string | undefined, remarks: string[]]> => {
    await writeFile(path, content);
    const report = new Report();
    const host = fakeHost();
    const root = await readSections(await contentOf(new FileSource(path, host), report), host, report);
    return [keyOf(root, 'totem.cluster_name'), report.warnings];
  };
  const refusal = (content: string): Promise<string> =>
    read(content).then(
      () => 'nothing',
      (error: Error) => error.message.replace(`${directory}/`, ''),
    );

  const text = clusterConf().replace('alpha', 'Zürich &amp; Bern'.slice(0, 6));
  for (const [how, content] of [
    ['in UTF-8', text],
    ['with a byte-order mark', `\ufeff${text}`],
    ['in UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['in Latin-1', Buffer.from(text.replace('?>', ' encoding="ISO-8859-1"?>'), 'latin1')],
    ['with the line ends of Windows', text.replaceAll('\n', '\r\n')],
    ['with a comment and blank lines above', `\n<!-- Zurich -->\n${text}`],
    ['without its declaration', text.slice(text.indexOf('\n') + 1)],
    ['with character references', text.replace('ü', '&#xfc;')],
    ['with a document type', text.replace('?>', '?>\n<!DOCTYPE cluster SYSTEM "cluster.dtd">')],
  ] as const) {
    it(`${how} is read without a remark`, async () => {
      expect(await read(content)).to.deep.equal(['Zürich', []]);
    });
  }

  it('is known by its content, and a title above it is left out', async () => {
    const [name, remarks] = await read(`Our cluster\n${text}`, join(directory, 'old'));
    expect([name, remarks.length]).to.deep.equal(['Zürich', 1]);
  });

  for (const [what, content, message] of [
    ['an ampersand', '<cluster name="a & b"/>', /^cluster.conf:1:18: write "&amp;"/],
    ['an invisible character', '<cluster>\n<cman\u00a0port="1"/></cluster>', /^cluster.conf:2:6: .*U\+00A0/],
    ['a value without quotation marks', '<cluster\nname=a/>', /^cluster.conf:2:6: .*name="value"/],
    [
      'an element that is not closed',
      '<cluster>\n<cman>\n</cluster>',
      /^cluster.conf:2:1: <cman> is never closed; add <\/cman> before line 3/,
    ],
    ['a comment without end', '<cluster>\n<!-- a </cluster>', /^cluster.conf:2:1: this comment never ends/],
    ['an end that is missing', '<cluster>\n<cman/>', /^cluster.conf:1:1: <cluster> is never closed/],
    ['an end too many', '<cluster>\n</cman></cluster>', /^cluster.conf:2:1: <\/cman> closes nothing/],
    ['nothing', '', /a cluster\.conf has a <cluster>/],
    ['entities', '<!DOCTYPE a [<!ENTITY b "c">]><cluster name="&b;"/>', /defines entities/],
    ['great depth', '<cluster>'.repeat(100_000), /^cluster.conf:1:451: .*more than 50 deep/],
  ] as const) {
    it(`${what} is an error with line and column`, async () => expect(await refusal(content)).to.match(message));
  }

  it('is refused before it is read when it has more than 1 MB', async () => {
    await truncate(file, 1024 * 1024 + 1);
    const error = await new FileSource(file, fakeHost()).read(new Report()).then(
      () => undefined,
      (thrown: Error) => thrown,
    );
    expect(error?.message).to.contain('the limit is 1 MB');
  });

  it('is refused when it has another name and more than 1 MB', async () => {
    const other = join(directory, 'other');
    const error = await read(`${text}${' '.repeat(1024 * 1024)}`, other).then(
      () => undefined,
      (thrown: Error) => thrown,
    );
    expect(error?.message).to.contain('the limit is 1 MB');
  });
});

describe('a damaged cluster.conf', () => {
  const good = clusterConf(
    '<!-- a --><cman port="6809" two_node="1"><multicast addr="239.1.1.1"/></cman><totem token="5000"/>',
  );
  const piece = fc.constantFrom(
    '',
    '<',
    '>',
    '"',
    '&',
    '/',
    '<a',
    '</a>',
    '<!--',
    ']]>',
    '<![CDATA[',
    '<?',
    '\0',
    ' ',
    '9',
    'cman',
    '\u00a0',
  );
  const cut = fc.record({ at: fc.nat(good.length), length: fc.nat(12), piece });
  const seed = RUN_SEED;

  it(`ends in a model or a ConfigError with a place (seed ${seed})`, async () => {
    await fc.assert(
      fc.property(fc.array(cut, { minLength: 1, maxLength: 3 }), async (cuts) => {
        const text = cuts.reduce(
          (all, { at, length, piece }) => all.slice(0, at) + piece + all.slice(at + length),
          good,
        );
        try {
          await loadCluster(text);
        } catch (error) {
          if (!(error instanceof ConfigError)) throw error;
          for (const { origin } of error.problems) expect(origin.file).to.equal(CLUSTER_CONF);
        }
      }),
      { seed, numRuns: times(8000) },
    );
  });
});
