import { rejects } from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { Section } from '../../../../core/daemon/config/directive-tree.js';
import { nodeOf, type DocumentNode } from '../../../../core/daemon/config/cluster-conf/document.js';
import type { ClusterElement } from '../../../../core/daemon/config/cluster-conf/element.js';
import { parseClusterXml } from '../../../../core/daemon/config/cluster-conf/xml.js';
import { ConfigError, Report } from '../../../../core/daemon/config/errors.js';
import { partsOf } from '../../../../core/daemon/config/ldap/distinguished-name.js';
import { attributesOf, entriesOfCluster, type NewEntry } from '../../../../core/daemon/config/ldap/entries.js';
import { LdapSource } from '../../../../core/daemon/config/ldap/source.js';
import { sourceOf } from '../../../../core/daemon/config/sources/choose.js';
import { sectionsOf } from '../../../../core/daemon/config/sources/sections.js';
import { eventually } from '../../../support/wait.js';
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

  it('is read from the next server of a list if one is down, also at a reload', async () => {
    const variables = { COROSYNC_LDAP_URL: `ldap://127.0.0.1:1/, ${directory.url}` };
    const { name } = source(`ldap:///cn=example,${BASE}`, variables);
    expect(keyOf(await read(name, variables), 'totem.cluster_name')).to.equal('beta');
    const allDown = { COROSYNC_LDAP_URL: 'ldap://127.0.0.1:1 ldap://127.0.0.1:2' };
    expect(await refusal(name, allDown)).to.match(/:1: .*ECONNREFUSED.*:2: .*ECONNREFUSED/);
  });

  it('keeps StartTLS in its name, by which a reload opens it', () => {
    const variables = { COROSYNC_LDAP_BINDDN: ADMINISTRATOR.name, COROSYNC_LDAP_BINDPWD: ADMINISTRATOR.password };
    expect(source(source('ldap://ldap.example/dc=a????starttls').name, variables).exposesPassword).to.equal(false);
  });

  describe('that is changed', () => {
    let bases = 0;
    let base: string;
    let stop: (() => void) | undefined;
    beforeEach(() => directory.add({ [(base = `cn=changed${++bases},${BASE}`)]: {} }));
    afterEach(() => stop?.());

    const opened = (): LdapSource => source(`${directory.url}/${base}`, {}, 5);
    const stored = async (): Promise<DocumentNode> => {
      const content = await opened().read(new Report());
      return nodeOf((content as { cluster: ClusterElement }).cluster);
    };
    const treeOf = (version: number, domains = 1): ClusterElement => {
      const members = Array.from({ length: 20 }, (_, at) => `<failoverdomainnode name="n${at}"/>`).join('');
      const all = Array.from(
        { length: domains },
        (_, at) => `<failoverdomain name="d${at}">${members}</failoverdomain>`,
      );
      const text = `<cluster name="shop" config_version="${version}"><rm><failoverdomains>${all.join('')}</failoverdomains></rm></cluster>`;
      return parseClusterXml(text, 'cluster.conf', new Report());
    };
    const add = async (entries: readonly NewEntry[]): Promise<void> => {
      for (const { dn, lines } of entries) await directory.add({ [dn]: attributesOf(lines) });
    };
    /** Watches as a node that runs version 1. */
    const watch = () => {
      const seen = { polls: 0, changes: 0, logged: [] as string[] };
      stop = opened().watch(() => seen.changes++, {
        version: () => (seen.polls++, 1n),
        log: { log: (_severity, text) => void seen.logged.push(text) },
      });
      return seen;
    };

    it('is used only when all entries are there, and is reported until the node runs it', async () => {
      const entries = entriesOfCluster(treeOf(2), base);
      const seen = watch();
      await add(entries.slice(0, -1));
      const { polls } = seen;
      await eventually('further polls', () => seen.polls > polls + 2);
      expect(seen.changes).to.equal(0);
      await rejects(stored(), /do not match their digest/);
      await add(entries.slice(-1));
      await eventually('a second report', () => seen.changes > 1);
      expect(await stored()).to.deep.equal(nodeOf(treeOf(2)));
    });

    it('by hand is used once its version is raised, but only on command', async () => {
      await add(entriesOfCluster(treeOf(1), base));
      await directory.replace(`name=cluster,${base}`, 'rhcsAlias', 'new');
      await rejects(stored(), /raise config_version/);
      await directory.replace(`name=cluster,${base}`, 'rhcsConfig-version', '2');
      const seen = watch();
      await eventually('several polls', () => seen.polls > 4);
      expect([seen.changes, seen.logged.length, (await stored())[1]['alias']]).to.deep.equal([0, 1, 'new']);
      expect(seen.logged[0]).to.include('run "chorale reload"');
    });

    it('by a push is replaced whole, even beyond the size limit, or stays as it is', async () => {
      await opened().store(treeOf(1), ADMINISTRATOR);
      await rejects(opened().store(treeOf(2)), /cannot be written: .*COROSYNC_LDAP_BINDDN/);
      expect(await stored()).to.deep.equal(nodeOf(treeOf(1)));
      await opened().store(treeOf(2, 2), ADMINISTRATOR);
      expect(await stored()).to.deep.equal(nodeOf(treeOf(2, 2)));
    });
  });
});
