import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { Section } from '../../../../core/daemon/config/directive-tree.js';
import type { DocumentNode } from '../../../../core/daemon/config/cluster-conf/document.js';
import { ConfigError, Report } from '../../../../core/daemon/config/errors.js';
import { partsOf } from '../../../../core/daemon/config/ldap/distinguished-name.js';
import { LdapSource } from '../../../../core/daemon/config/ldap/source.js';
import { sourceOf } from '../../../../core/daemon/config/sources/choose.js';
import { sectionsOf } from '../../../../core/daemon/config/sources/sections.js';
import { keyOf } from './cluster-conf.js';
import { fakeHost } from './host.js';
import { ADMINISTRATOR, BASE, hasSlapd, TestDirectory } from './slapd.js';

const nodes = (root: string) => ({
  [`cn=clusternodes,${root}`]: {},
  [`cn=clusternode,cn=clusternodes,${root}`]: {},
  [`name=n1,cn=clusternode,cn=clusternodes,${root}`]: { rhcsNodeid: '1', rhcsVotes: '2' },
  [`name=n2,cn=clusternode,cn=clusternodes,${root}`]: { rhcsNodeid: '2' },
  [`cn=fence,name=n2,cn=clusternode,cn=clusternodes,${root}`]: {},
  [`cn=cman,${root}`]: { 'rhcsTwo-node': '0' },
});

describe('distinguished names', () => {
  it('are read as servers write them', () => {
    expect(
      partsOf('name=Smith\\, J\\C3\\BCrg, cn=a\\=b,DC=net').map(({ attribute, value }) => [attribute, value]),
    ).to.deep.equal([
      ['name', 'Smith, Jürg'],
      ['cn', 'a=b'],
      ['dc', 'net'],
    ]);
  });
});

describe('a directory as the source of a configuration', () => {
  let directory: TestDirectory;
  before(async function () {
    if (!hasSlapd) this.skip();
    directory = await TestDirectory.start();
    const exported = `name=cluster,cn=exported,${BASE}`;
    const example = `cn=cluster,cn=example,${BASE}`;
    const closed = `cn=cluster,cn=closed,${BASE}`;
    await directory.add({
      [`cn=exported,${BASE}`]: {},
      [exported]: { name: ['cluster', 'alpha'], 'rhcsConfig-version': '4' },
      ...nodes(exported),
      [`cn=example,${BASE}`]: {},
      [example]: { name: 'beta', 'rhcsConfig-version': '1' },
      ...nodes(example),
      [`cn=closed,${BASE}`]: {},
      [closed]: { name: 'gamma' },
      ...nodes(closed),
    });
  });
  after(() => directory?.stop());

  const source = (url: string, variables = {}, pollMs?: number): LdapSource =>
    new LdapSource(url, fakeHost({ variables }), pollMs);
  const read = async (url: string, variables = {}): Promise<Section> =>
    sectionsOf(await source(url, variables).read(new Report()), fakeHost(), new Report());
  const refusal = (url: string, variables = {}): Promise<string> =>
    read(url, variables).then(
      () => 'nothing',
      (error: Error) => error.message,
    );

  for (const [form, name] of [
    ['exported', 'alpha'],
    ['example', 'beta'],
  ] as const) {
    it(`has a cluster as programs find it: ${form}`, async () => {
      const root = await read(`${directory.url}/cn=${form},${BASE}`);
      expect(keyOf(root, 'totem.cluster_name')).to.equal(name);
      const nodelist = root.items.find((item) => item.kind === 'section' && item.name === 'nodelist') as Section;
      const found = nodelist.items.map((node) =>
        ['name', 'nodeid', 'quorum_votes'].map((key) => keyOf(node as Section, key)),
      );
      expect(found).to.deep.equal([
        ['n1', '1', '2'],
        ['n2', '2', undefined],
      ]);
      expect(nodelist.items[0]!.origin).to.deep.equal({
        file: `${directory.url}/name=n1,cn=clusternode,cn=clusternodes,${form === 'exported' ? 'name' : 'cn'}=cluster,cn=${form},${BASE}`,
        line: 0,
      });
      const [, , children] = JSON.parse(keyOf(root, 'cluster.document')!) as DocumentNode;
      expect(children.find(([name]) => name === 'cman')![1]).to.include({ two_node: '0' });
      const [, , nodes] = children[0]!;
      expect(nodes[1]).to.deep.equal(['clusternode', { name: 'n2', nodeid: '2' }, [['fence', {}, []]]]);
    });
  }

  it('is found by the environment where its URL does not say', async () => {
    const variables = { COROSYNC_LDAP_URL: `${directory.url}/`, COROSYNC_LDAP_BASEDN: `cn=example,${BASE}` };
    expect(keyOf(await read('ldap:///', variables), 'totem.cluster_name')).to.equal('beta');
  });

  it('is read as the user that the environment names', async () => {
    const url = `${directory.url}/cn=closed,${BASE}`;
    const variables = { COROSYNC_LDAP_BINDDN: ADMINISTRATOR.name, COROSYNC_LDAP_BINDPWD: ADMINISTRATOR.password };
    expect(keyOf(await read(url, variables), 'totem.cluster_name')).to.equal('gamma');
    expect(await refusal(url)).to.match(/neither name=cluster nor cn=cluster/);
    expect(await refusal(url, { ...variables, COROSYNC_LDAP_BINDPWD: 'wrong' })).to.match(
      /cannot be read: .*COROSYNC_LDAP_BINDPWD/,
    );
  });

  it('refuses an answer with a referral, which leaves out a part of the cluster', async () => {
    const root = `cn=cluster,cn=split,${BASE}`;
    const elsewhere = `ldap://127.0.0.1:1/name=n3,${BASE}`;
    await directory.add({
      [`cn=split,${BASE}`]: {},
      [root]: { name: 'delta' },
      ...nodes(root),
      [`name=n3,cn=clusternode,cn=clusternodes,${root}`]: {
        objectClass: ['referral', 'extensibleObject'],
        ref: elsewhere,
      },
    });
    expect(await refusal(`${directory.url}/cn=split,${BASE}`)).to.match(/referral to ldap:\/\/127\.0\.0\.1:1\//);
  });

  it('is read through a local socket', async () => {
    expect(sourceOf(directory.socketUrl, fakeHost())).to.be.instanceOf(LdapSource);
    expect(keyOf(await read(`${directory.socketUrl}/cn=example,${BASE}`), 'totem.cluster_name')).to.equal('beta');
  });

  it('is read over TLS and StartTLS only from a server whose certificate an authority of ldap.conf has signed', async () => {
    const [file, ca] = [`${directory.directory}/ldap.conf`, `${directory.directory}/ca`];
    writeFileSync(file, `# TLS_CACERT /nowhere\n tls_cacert\t${ca}/server.pem \n`);
    const login = { COROSYNC_LDAP_BINDDN: ADMINISTRATOR.name, COROSYNC_LDAP_BINDPWD: ADMINISTRATOR.password };
    const startTls = `${directory.url}/cn=example,${BASE}????!StartTLS`;
    for (const url of [`${directory.tlsUrl}/cn=example,${BASE}`, startTls]) {
      expect(await refusal(url, login), url).to.match(/self.signed certificate/);
      for (const variables of [{ LDAPCONF: file }, { LDAPTLS_CACERTDIR: ca }]) {
        expect(keyOf(await read(url, { ...login, ...variables }), 'totem.cluster_name')).to.equal('beta');
      }
    }
    expect(await refusal(startTls.replace('127.0.0.1', 'localhost'), { LDAPCONF: file })).to.match(/does not match/);
    expect(await refusal(startTls, { LDAPCONF: file, LDAPNOINIT: '1' })).to.match(/self.signed certificate/);
  });

  it('warns of a password that crosses the network unencrypted', () => {
    const variables = { COROSYNC_LDAP_BINDDN: ADMINISTRATOR.name, COROSYNC_LDAP_BINDPWD: ADMINISTRATOR.password };
    expect(source('ldap://ldap.example/dc=a', variables).exposesPassword).to.equal(true);
    expect(source('ldap://ldap.example/dc=a').exposesPassword).to.equal(false);
    expect(source('ldap://ldap.example/dc=a????starttls', variables).exposesPassword).to.equal(false);
    for (const server of ['ldaps://ldap.example', 'ldap://localhost:389', 'ldap://[::1]', 'ldapi://', directory.url]) {
      expect(source(`${server}/dc=a`, variables).exposesPassword, server).to.equal(false);
    }
  });

  it('says what is missing', async () => {
    expect(await refusal(`${directory.url}/cn=nowhere,${BASE}`)).to.match(
      /\/cn=nowhere,cn=test: there is neither name=cluster nor/,
    );
    expect(await refusal(directory.url)).to.match(/write ldap:\/\/HOST\/BASE/);
    expect(() => source('ldap://a b')).to.throw(ConfigError, /ldap:\/\/a b: is not a valid LDAP URL/);
    expect(() => source('ldap://a/%zz')).to.throw(ConfigError, /"%25" for a "%"/);
    expect(await refusal(`ldap://127.0.0.1:1/${BASE}`)).to.match(/cannot be read: .*ECONNREFUSED/);
  });

  it('tells once of a version that is newer than the running one', async () => {
    const entry = `name=cluster,cn=exported,${BASE}`;
    let running = 4n;
    const told: bigint[] = [];
    let tell: () => void = () => undefined;
    const stop = source(`${directory.url}/cn=exported,${BASE}`, {}, 10).watch(() => (told.push(running), tell()), {
      version: () => running,
    });
    const next = (): Promise<void> => new Promise((resolve) => (tell = resolve));
    for (const version of ['5', '6']) {
      const changed = next();
      await directory.replace(entry, 'rhcsConfig-version', version);
      await changed;
      running = BigInt(version);
    }
    stop();
    expect(told).to.deep.equal([4n, 5n]);
  });
});
