import { expect } from 'chai';
import * as fc from 'fast-check';
import { parseClusterXml } from '../../../../core/daemon/config/cluster-conf/xml.js';
import { clusterOf } from '../../../../core/daemon/config/convert/cluster-conf.js';
import { corosyncConfText } from '../../../../core/daemon/config/convert/corosync-conf.js';
import { warnOfOmittedElements } from '../../../../core/daemon/config/convert/omitted-elements.js';
import { clusterConfText } from '../../../../core/daemon/config/convert/xml-text.js';
import { effectiveSettings } from '../../../../core/daemon/config/effective.js';
import { Report } from '../../../../core/daemon/config/errors.js';
import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import { parseCorosyncConf } from '../../../../core/daemon/config/parser.js';
import { RUN_SEED, times } from '../../../support/effort.js';
import { clusterConf, loadCluster, nodeElements, sectionsOf } from './cluster-conf.js';
import { conf, FILE, load } from './host.js';

/** What a configuration comes to, but for what is only kept for other programs. */
const settings = (config: ClusterConfig): Record<string, unknown> =>
  Object.fromEntries([...effectiveSettings(config)].filter(([key]) => !key.startsWith('cluster.')));

const toCorosync = async (text: string, report = new Report()): Promise<string> =>
  corosyncConfText(await sectionsOf(text), report);

const toCluster = async (text: string, report = new Report()): Promise<string> => {
  const { config } = await load(text);
  return clusterConfText(clusterOf(parseCorosyncConf(text, FILE, report), config, report));
};

describe('converting configurations', () => {
  const attribute = (name: string, values: fc.Arbitrary<unknown>): fc.Arbitrary<string> =>
    fc.option(values).map((value) => (value === null ? '' : ` ${name}="${value}"`));
  const attributes = (...all: fc.Arbitrary<string>[]): fc.Arbitrary<string> =>
    fc.tuple(...all).map((texts) => texts.join(''));
  const milliseconds = fc.integer({ min: 3000, max: 60_000 });
  const cluster = fc
    .record({
      count: fc.integer({ min: 1, max: 5 }),
      rings: fc.boolean(),
      cman: attributes(
        attribute('transport', fc.constantFrom('udp', 'udpu', 'udpb', 'rdma', 'knet')),
        attribute('port', fc.integer({ min: 1024, max: 65_000 })),
        attribute('keyfile', fc.constantFrom('/etc/key')),
        attribute('cluster_id', fc.integer({ min: 1, max: 65_535 })),
        attribute('expected_votes', fc.integer({ min: 1, max: 9 })),
      ),
      totem: attributes(
        attribute('token', milliseconds),
        attribute('consensus', milliseconds),
        attribute('window_size', fc.integer({ min: 1, max: 300 })),
        attribute('secauth', fc.constantFrom('on', 'off')),
        attribute('rrp_mode', fc.constantFrom('active', 'passive')),
      ),
      logging: attributes(
        attribute('debug', fc.constantFrom('on', 'off')),
        attribute('to_syslog', fc.constantFrom('yes', 'no')),
        attribute('logfile', fc.constantFrom('/var/log/a', '/var/log/a &amp; b')),
        attribute('syslog_priority', fc.constantFrom('err', 'debug')),
      ),
      service: fc.constantFrom('', '<service name="chorale/cman" run_dir="/tmp"/>', '<service name="openais_lck"/>'),
      daemon: attribute('debug', fc.constantFrom('on', 'off')),
    })
    .map(({ count, rings, cman, totem, logging, service, daemon }) =>
      clusterConf(
        `<cman${cman}/><totem${totem}/><uidgid uid="7"/><system sched_rr="no"/>${service}` +
          `<logging${logging}><logging_daemon name="corosync" subsys="TOTEM"${daemon}/></logging>`,
        {
          nodes: nodeElements(count).replace(/name="10.0.0.(\d)"(.*?)></g, (whole, id: string) =>
            rings ? `${whole.slice(0, -1)}<altname name="10.1.0.${id}"/><` : whole,
          ),
        },
      ),
    );

  const seed = RUN_SEED;
  it('keeps a written "secauth: off" in both directions, and invents none', async () => {
    const text = (line: string) =>
      `totem {\nversion: 2\ncluster_name: a\n${line}\n}\nnodelist {\nnode {\nnodeid: 1\nname: n1\nring0_addr: 10.0.0.1\n}\n}\n`;
    expect(await toCluster(text('secauth: off'))).to.include('secauth="off"');
    expect(await toCorosync(clusterConf('<totem secauth="off"/>'))).to.include('secauth: off');
    expect((await toCluster(text(''))) + (await toCorosync(clusterConf('')))).to.not.include('secauth');
  });

  it(`gives files that mean the same, there and back (seed ${seed})`, async () => {
    await fc.assert(
      fc.property(cluster, async (text) => {
        const expected = settings((await loadCluster(text)).config);
        const corosyncConf = await toCorosync(text);
        expect(settings((await load(corosyncConf)).config)).to.deep.equal(expected);
        expect(settings((await loadCluster(await toCluster(corosyncConf))).config)).to.deep.equal(expected);
      }),
      { seed, numRuns: times(400) },
    );
  });

  it('keeps what holds in a corosync.conf by default', async () => {
    const text = conf({
      totem: 'cluster_name: shop',
      node: 'name: n1',
      quorum: 'provider: quorum_cman',
      logging: 'to_file: yes\nlogfile: /tmp/a',
    });
    const before = settings((await load(text)).config);
    expect(settings((await loadCluster(await toCluster(text), { names: {} })).config)).to.deep.equal(before);
  });

  it('keeps the timeout of nodes that get a number', async () => {
    const nodes = ['10.0.0.1', '10.0.0.2', '10.0.0.3'].map((address) => `node {\nring0_addr: ${address}\n}\n`).join('');
    const text = `totem {\nversion: 2\ntransport: udpu\ncluster_name: a\n}\nnodelist {\n${nodes}}\n`;
    const { tokenMs } = (await load(text)).config.totem;
    expect(tokenMs).to.equal(5600);
    expect((await loadCluster(await toCluster(text))).config.totem.tokenMs).to.equal(tokenMs);
  });

  it('tells of each kind of thing that a corosync.conf has no words for', () => {
    const inside = '<fence><method name="1"/></fence>';
    const text = clusterConf('<cman disallowed="1" cluster_id="5"/>\n<rm><service name="a"/></rm>', {
      nodes: nodeElements(3, inside),
    });
    const report = new Report();
    warnOfOmittedElements(parseClusterXml(text, 'a.xml', report), report);
    expect(report.warnings).to.deep.equal([
      'a.xml:3:7: cman/@disallowed: has no equivalent in corosync.conf, and is left out',
      'a.xml:3:22: cman/@cluster_id: has no equivalent in corosync.conf, and is left out',
      'a.xml:4:1: rm: has no equivalent in corosync.conf, and is left out',
      'a.xml:6:42: clusternodes/clusternode/fence: is not converted, and is left out, here and in 2 more places; write it in a "fencing" section, which the manual\'s page on fencing describes',
    ]);
  });

  it('tells of what a cluster.conf has no words for', async () => {
    const report = new Report();
    const more = {
      totem: 'cluster_name: shop',
      quorum: 'provider: corosync_votequorum\nwait_for_all: 1',
      rest: 'pload {\ncount: 7\n}\n',
    };
    await toCluster(conf(more), report);
    expect(report.warnings).to.have.length(3);
    expect(report.warnings.join('\n'))
      .to.match(/test\.conf:\d+: pload: has no equivalent/)
      .and.match(/quorum\.provider: "corosync_votequorum": becomes quorum_cman/)
      .and.match(/quorum\.wait_for_all: has no equivalent/);
  });

  it('leaves out what no line can hold, and shows no key', async () => {
    const report = new Report();
    const key = 'x'.repeat(600);
    const text = await toCorosync(clusterConf(`<totem key="${key}"/><logging logfile="/tmp/{a}"/>`), report);
    expect(text).to.not.contain('/tmp/{a}').and.not.contain(key);
    expect(report.warnings).to.have.length(2);
    expect(report.warnings.join('\n'))
      .to.match(/cluster\.conf:3:8: totem\.key: .*510 bytes/)
      .and.not.contain(key);
  });
});
