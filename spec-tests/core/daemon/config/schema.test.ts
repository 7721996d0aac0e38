import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { nodeOf } from '../../../../core/daemon/config/cluster-conf/document.js';
import { RESOURCES } from '../../../../core/daemon/config/cluster-conf/schema.js';
import { parseClusterXml } from '../../../../core/daemon/config/cluster-conf/xml.js';
import { ldifText } from '../../../../core/daemon/config/convert/ldif.js';
import { Report } from '../../../../core/daemon/config/errors.js';
import { LdapSource } from '../../../../core/daemon/config/ldap/source.js';
import { builtInTypes } from '../../../../plugins/rgmanager/configuration/built-in-types.js';
import { spawnSync } from '../../../support/commands.js';
import { clusterConf, loadCluster, nodeElements } from './cluster-conf.js';
import { fakeHost } from './host.js';
import { ADMINISTRATOR, BASE, SCHEMAS, TestDirectory, hasSlapd } from './slapd.js';

const FENCE = `<fence>
  <method name="z"><device name="pdu" port="1" action="off"/><device name="pdu" port="1" action="on"/></method>
  <method name="a"><device name="pdu" own-option="a=b"/></method>
</fence>`;

const GOOD = clusterConf(
  `<cman transport="udpu" expected_votes="3"/><totem token="20000" rrp_mode="none"/>
  <quorumd label="disk" tko="5" votes="1" min_score=""><heuristic program="true"/><heuristic program=": &lt;x "/></quorumd>
  <fence_daemon post_join_delay="60"/><dlm protocol="tcp"/><uidgid uid="7"/>
  <logging><logging_daemon name="fenced" debug="on"/></logging>
  <fencedevices><fencedevice name="pdu" agent="fence_apc" passwd="pä ss" login=""/></fencedevices>
  <rm>
    <failoverdomains><failoverdomain name="a, b" restricted="1"/></failoverdomains>
    <service name="web" autostart="0">
      <script name="b" file="/b"/><ip address="10.0.0.9" monitor_link="1"/><script name="a" file="/a"/>
      <SAPDatabase SID="P01" __max_failures="2"><action name="status" interval="9"/></SAPDatabase><own cn="x"/>
    </service>
    <service name="WEB"/>
  </rm>`,
  { attributes: 'alias="alpha"', nodes: nodeElements(2, FENCE) },
);

const MISTAKES: readonly (readonly [right: string, wrong: string, advice: string])[] = [
  ['expected_votes', 'expected-votes', 'did you mean "expected_votes"'],
  ['nodeid="1"', 'nodeid="1" vote="2"', 'did you mean "votes"'],
  ['post_join_delay', 'post_join_dealy', 'did you mean "post_join_delay"'],
  ['tko', 'tok', 'did you mean "tko"'],
  ['<heuristic', '<heuristics', 'did you mean <heuristic>'],
  ['"tcp"', '"tpc"', 'one of tcp, sctp, detect'],
  ['tko="5"', 'tko="5s"', 'a whole number'],
  ['rrp_mode', 'rrp_mod', 'did you mean "totem.rrp_mode"'],
  ['debug', 'debgu', 'did you mean "debug"'],
  ['restricted', 'restriced', 'did you mean "restricted"'],
  ['monitor_link', 'monitorlink', 'did you mean "monitor_link"'],
  ['<cman', '<cman token="9"', 'it belongs in <totem>'],
  ['<fence>', '<fence><device name="pdu"/>', 'it belongs in <method> or <unfence>'],
  ['<dlm', '<fence_daemon/><dlm', 'only the first one'],
  ['<dlm', '<dlm constructor="1"', 'is not an attribute of <dlm>'],
];

const isInstalled = (program: string): boolean => spawnSync('sh', ['-c', `command -v ${program}`]).status === 0;

describe('the schema of cluster.conf', () => {
  for (const [right, wrong, advice] of MISTAKES) {
    it(`gives one warning, and no error, for ${wrong}`, async () => {
      // A resource manager that is loaded checks its element itself.
      const { warnings } = await loadCluster(GOOD.replace(right, wrong).replace('<rm', '<rm disabled="1"'));
      expect(warnings).to.have.length(1);
      expect(warnings[0])
        .to.match(/conf:\d+:\d+: /)
        .and.include(advice);
    });
  }

  it('has the parameters of the built-in resource types', () => {
    for (const [type, { parameters }] of builtInTypes())
      expect(RESOURCES[type]?.attributes, type).to.include.all.keys(parameters.map(({ name }) => name));
  });

  it('lets xmllint find the same mistakes', function () {
    if (!isInstalled('xmllint')) this.skip();
    const verdict = (input: string): string =>
      `${spawnSync('xmllint', ['--noout', '--relaxng', `${SCHEMAS}/cluster.rng`, '-'], { input }).stderr}`;
    const example = readFileSync(`${SCHEMAS}/../../examples/floating-address/cluster.conf`, 'utf8');
    for (const text of [GOOD, example]) expect(verdict(text)).to.equal('- validates\n');
    for (const [right, wrong] of MISTAKES)
      expect(verdict(GOOD.replace(right, wrong)), wrong).to.include('fails to validate');
  });

  it('lets slapd serve the same tree back from the LDIF', async function () {
    if (!hasSlapd || !isInstalled('ldapadd')) this.skip();
    const cluster = parseClusterXml(GOOD, 'cluster.conf', new Report());
    const directory = await TestDirectory.start();
    try {
      const server = ['-x', '-H', directory.url, '-D', ADMINISTRATOR.name, '-w', ADMINISTRATOR.password];
      expect(`${spawnSync('ldapadd', server, { input: ldifText(cluster, BASE) }).stderr}`).to.equal('');
      const content = await new LdapSource(`${directory.url}/${BASE}`, fakeHost()).read(new Report());
      expect('cluster' in content && nodeOf(content.cluster)).to.deep.equal(nodeOf(cluster));
      // The suite's example has the classes of its first schema.
      await directory.add({
        [`name=a,${BASE}`]: { objectClass: 'rhcsNode', name: 'a', rhcsNodeid: '1' },
        [`name=b,${BASE}`]: { objectClass: 'rhcsFenceMethod', name: 'b' },
        [`name=c,${BASE}`]: { objectClass: 'rhcsFenceAgent', name: 'c', rhcsPort: '4' },
      });
    } finally {
      await directory.stop();
    }
  });
});
