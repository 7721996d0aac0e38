import { expect } from 'chai';
import { problemText } from '../../../../plugins/rgmanager/configuration/types.js';
import { app, disk, read, serviceOf, valid } from './documents.js';

const domain = (attributes: string, nodes: string): string =>
  `<failoverdomains><failoverdomain name="d" ${attributes}>${nodes}</failoverdomain></failoverdomains>`;
const inService = (children: string): string => `<service name="s">${children}</service>`;

describe("the reader of cluster.conf's <rm> section", () => {
  it('gives a service its defaults', () => {
    expect(serviceOf('')).to.include({ name: 'service:s', autostart: true, exclusive: false, recovery: 'restart' });
    expect(serviceOf('', 'domain="" max_restarts="0"')).not.to.have.any.keys('domain', 'restartLimit', 'depend');
  });

  it('reads the policies of a service and its failover domain', () => {
    const nodes = '<failoverdomainnode name="n2" priority="5"/><failoverdomainnode name="n1" priority="1"/>';
    const { services, warnings } = valid(`${domain('ordered="1" nofailback="yes"', nodes)}<vm name="db"/>
      <service name="s" domain="d" autostart="no" exclusive="1" recovery="Restart-Disable" max_restarts="2"
        restart_expire_time="5m" depend="vm:db" depend_mode="soft" priority="7" hardrecovery="1"/>`);
    const members = [
      { nodeId: 2, name: 'n2', priority: 5 },
      { nodeId: 1, name: 'n1', priority: 1 },
    ];
    expect(services[1]).to.deep.include({
      domain: { name: 'd', ordered: true, restricted: false, nofailback: true, members },
      autostart: false,
      exclusive: true,
      recovery: 'restart-disable',
      priority: 7,
      hardRecovery: true,
      restartLimit: { count: 2, withinMs: 300_000 },
      depend: { service: 'vm:db', mode: 'soft' },
    });
    expect([services.map(({ canMigrate }) => canMigrate), warnings]).to.deep.equal([[true, false], []]);
  });

  const ERRORS: readonly (readonly [content: string, message: string])[] = [
    ['<service name="s" recovery="move"/>', 'recovery is "move": give one of restart, relocate'],
    ['<service name="s" autostart="2"/>', 'autostart is "2": give 0 or 1'],
    ['<service name="s" restart_expire_time="5 min"/>', 'give a time such as'],
    ['<service name="s"/><service name="s"/>', 'has the same name'],
    [`<service name="${'é'.repeat(28)}"/>`, 'a name has at most 63 bytes'],
    ['<service name="s" depend="service:dbb"/><service name="db"/>', 'not defined; did you mean service:db?'],
    ['<service name="s" depend="t"/><service name="t" depend="s"/>', 'it depends on itself'],
    ['<systemd name="nginx"/>', 'put it into a <service>'],
    [inService('<systemd name="-H host"/>'), 'give the name of a unit'],
    [inService('<scirpt name="x"/>'), 'did you mean script?'],
    [`<resources>${app('pages')}</resources>${inService('<app ref="page"/>')}`, 'did you mean pages?'],
    [inService('<constructor name="x"/>'), 'no agent is known for "constructor"'],
    [inService('<script name="x" file="x"/>'), 'give an absolute path'],
    [inService('<ip address="10.0.0.1/33"/>'), 'give an IPv4 or IPv6 address'],
    [inService('<nfsclient name="c" target="*"/>'), 'add the attribute path, or a parent'],
    [inService('<nfsclient name="c" target="*" path="/srv /etc"/>'), 'an absolute path without spaces'],
    [inService('<nfsclient name="c" target="a, b" path="/srv"/>'), 'give one host'],
    [inService('<nfsclient name="c" target="*" path="/srv" options="fsid=one"/>'), 'give a number, a UUID or root'],
    [inService(app('a', '__independent_subtree="3"')), 'give one of 0, 1, 2'],
    [inService(app('a', '', '<action name="status" depth="deep"/>')), 'depth is "deep"'],
    [domain('', '<failoverdomainnode name="n1" priority="101"/>'), 'from 0 to 100'],
    [domain('', '<node name="n1"/>'), 'only <failoverdomainnode> belongs here'],
    [domain('', '') + domain('', ''), 'the domain is defined twice'],
  ];
  for (const [content, message] of ERRORS)
    it(`refuses with the line: ${message}`, () => {
      const texts = read(`\n\n${content}`).errors.map(problemText);
      expect(texts).to.have.length(1);
      expect(texts[0])
        .to.match(/^line 3: </)
        .and.contain(message);
    });

  const WARNINGS: readonly (readonly [content: string, message: string])[] = [
    ['<service name="s" domain="gone"/>', '"gone" is not defined, so any node may run it'],
    ['<service name="s" max-restarts="1"/>', 'is ignored; did you mean max_restarts?'],
    [domain('', '<failoverdomainnode name="n9"/>'), '<clusternodes> has no such node'],
    [
      inService(
        disk('d', 'fsid="1"', '<nfsclient name="a" target="*"/><nfsclient name="b" target="*" path="/srv/d/b"/>'),
      ),
      '/srv/d/b has the fsid of /srv/d',
    ],
    [inService('<nfsserver name="a" path="/a"/><nfsserver name="b" path="/b"/>'), 'a node has one NFS server'],
    [inService(disk('d', 'self_fence="1"')), 'self_fence has no effect'],
    [inService(app('a', '', '<action name="status" interval="2"/>')), 'lower status_poll_interval'],
    [`<resources>${app('a')}</resources>${inService('<app ref="a" mode="x"/>')}`, 'mode is ignored beside ref'],
  ];
  for (const [content, message] of WARNINGS)
    it(`warns: ${message}`, () => {
      expect(valid(content).warnings.map(problemText).join()).to.contain(message);
    });

  it('leaves out a service whose failover domain has an error, which could be a restriction', () => {
    const { services, invalidServices } = read(`${domain('restricted="y"', '')}<service name="s" domain="d"/>`);
    expect([services, invalidServices]).to.deep.equal([[], ['service:s']]);
  });

  it('quotes no value of an unknown attribute', () => {
    expect(JSON.stringify(valid(inService(app('a', 'pasword="secret"'))).warnings)).not.to.contain('secret');
  });
});
