import { expect } from 'chai';
import { NO_USER, includes, parseGrant } from '../../../core/base/grant.js';
import { ConfigText } from '../../../core/daemon/config/config-text.js';
import { differentSettings, effectiveSettings } from '../../../core/daemon/config/effective.js';
import type { Environment } from '../../../core/daemon/config/environment.js';
import { thisHost } from '../../../core/daemon/config/host.js';
import { loadConfig } from '../../../core/daemon/config/load.js';
import { startingHost } from '../../../core/daemon/config/running-host.js';
import { resolveUnknownIds } from '../../../core/daemon/config/users.js';
import { authorize, tokenCredentials } from '../../../core/daemon/ipc/authorization.js';
import { FILE, failure, load } from '../../core/daemon/config/host.js';
import { rule } from './granted.js';

const BASE = 'totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\nnode {\nring0_addr: 10.0.0.1\nnodeid: 1\n}\n}\n';
const section = (...lines: string[]): string => `access {\n${lines.join('\n')}\n}\n`;
const HOST: Environment = {
  ...thisHost(),
  localAddresses: () => [{ address: '10.0.0.1', family: 4 }],
  userId: async () => undefined,
};
const SHOP = ['uid: 1001', 'services: coordination'];

describe('access sections', () => {
  it('take lists and repeated keys', async () => {
    const text = section(
      'uid: 1001, 1002',
      'gid: 50',
      'services: coordination',
      'services: cpg',
      'write: a/ b,c/',
      'read: *',
    );
    const { config, warnings } = await load(BASE + text);
    expect(warnings).to.deep.equal([]);
    const rights = rule('coordination cpg', { write: ['a/', 'b,c/'], read: [''] });
    expect(config.access).to.deep.equal([{ uids: [1001, 1002], gids: [50], ...rights }]);
  });

  for (const [lines, remedy] of [
    [['services: cpg'], 'needs "uid: USER", "gid: GROUP" or "token_file: FILE"'],
    [['uid: 1001'], 'needs "services: NAME ..."'],
    [['uid: no-such-user', 'services: cpg'], 'no such user on this host'],
    [[...SHOP, 'wirte: shop/'], 'did you mean "write"?'],
    [[...SHOP, 'write:'], 'is empty'],
    [[...SHOP, 'write: shop/*'], 'is a prefix, not a pattern'],
    [[...SHOP, 'write: shop/, cart/'], 'separate the prefixes by spaces only'],
    [[...SHOP, 'read: shop/ # the shop'], 'needs a line of its own'],
    [[...SHOP, 'write: shop/,cart/'], 'looks like a list'],
    [[...SHOP, 'write: shop/;cart/'], 'looks like a list'],
    [[...SHOP, 'write: [shop/ cart/]'], 'punctuation around it'],
    [[...SHOP, 'write: shop/ // for the shop'], 'looks like a comment'],
    [[...SHOP, 'services: *'], 'list each by the name'],
    [[...SHOP, 'services: control'], "only for root and the daemon's user"],
  ] as const) {
    it(`are refused with a remedy: ${lines.at(-1)}`, async () => {
      expect((await failure(BASE + section(...lines))).message)
        .to.include(remedy)
        .and.include(FILE);
    });
  }

  const atStart = async (text: string) => {
    const source = new ConfigText(Buffer.from(BASE + text), FILE).asSource(FILE);
    return (await loadConfig(source, startingHost(HOST))).config;
  };

  it('grant nothing doubtful at a start', async () => {
    const config = await atStart(
      section(...SHOP, 'write: shop/ // for all', 'write: cart/') + section(...SHOP, 'deny: a/'),
    );
    expect(config.access!.map(({ uids, write }) => [uids, write])).to.deep.equal([
      [[1001], ['shop/', 'cart/']],
      [[1001], []],
    ]);
    expect(config.access![1]!.services).to.deep.equal([]);
    expect(config.grantFaults).to.have.length(2);
  });

  it('grant nothing to the users and groups in a comment', async () => {
    for (const comment of [' # was 7', '# 7', ' // 7', ' ; 7', ' -- 7', ' /* 7 */', ' (not 7 or 8)', ' !6 7']) {
      const { access } = await atStart(section(`uid: 5 6${comment}`, 'uid: 9', `gid: 5${comment}`, 'services: cpg'));
      expect(access![0]!.uids, comment).to.include.members([5, 9]).and.not.include(7);
      expect(access![0]!.gids, comment).not.to.include(7);
      expect(access![0]!.unknown, comment).to.equal(undefined);
    }
  });

  it('get the users that appear after a start', async () => {
    const config = await atStart(`${section('uid: late 1001 never', 'services: cpg')}uidgid {\nuid: late\n}\n`);
    expect(await resolveUnknownIds(config, HOST)).to.equal(config);
    const next = await resolveUnknownIds(config, { ...HOST, userId: async (name) => ({ late: 77 })[name] });
    expect([config.access![0]!.uids, next.access![0]!.uids]).to.deep.equal([[1001], [77, 1001]]);
    expect(next.entries.map(({ path }) => path)).to.include('uidgid.config.uid.77');
    expect(next.grantFaults!.map(({ value }) => value)).to.deep.equal(['never']);
  });

  it('warn of a misspelled service, and of root', async () => {
    const { warnings } = await load(BASE + section('uid: 0', 'services: cordination'));
    expect(warnings.join()).to.include('did you mean "coordination"?').and.include('keeps all rights');
  });

  it('leave a section of that name to another program, or to a plugin', async () => {
    for (const text of [section('colour: blue'), `service {\nname: ./access\n}\n${section('read: all')}`])
      expect((await load(BASE + text)).config.access).to.equal(undefined);
  });

  it('appear in the comparison of two files', async () => {
    const settings = async (prefix: string) => effectiveSettings((await load(BASE + section(...SHOP, prefix))).config);
    const differences = differentSettings(await settings('write: a/'), await settings('write: b/'));
    expect(differences).to.deep.equal([{ key: 'access.0.write', before: 'a/', after: 'b/' }]);
  });
});

describe('a grant', () => {
  const [shop, staff] = [rule('coordination', { write: ['shop/'] }), rule('cpg', { read: [''] })];
  const sections = [
    { uids: [5, 7], gids: [], ...shop },
    { uids: [], gids: [60], ...staff },
  ];
  const rules = { u8: (key: string) => ({ 'uidgid.config.gid.70': 1 })[key], ownUid: 9, sections: () => sections };
  const grantOf = (uid: number, gid: number, ...groups: number[]) =>
    authorize({ pid: 1, uid, gid, groups }, rules).grant;

  it('has the rules of the user and of all its groups, and does not limit an operator', () => {
    expect(grantOf(5, 5)).to.deep.equal([shop]);
    expect(grantOf(6, 60)).to.deep.equal([staff]);
    expect(grantOf(5, 5, 60)).to.deep.equal([shop, staff]);
    expect(grantOf(7, 70)).to.equal(undefined);
  });

  it('confines its user although the primary group is 0', () => {
    expect(grantOf(5, 0)).to.deep.equal([shop]);
    expect(grantOf(6, 0, 60)).to.deep.equal([staff]);
    expect(grantOf(6, 0), 'as in Corosync').to.equal(undefined);
  });

  it('is needed by group 0 on the stream socket, also at the review after a reload, unless uidgid names that group', () => {
    const peer = { pid: 1, uid: 6, gid: 0, usesStream: true } as const;
    expect(() => authorize(peer, rules)).to.throw('no access section');
    const admitted = authorize(peer, { ...rules, u8: (key) => Number(key === 'uidgid.config.gid.0') });
    expect(admitted.grant).to.equal(undefined);
    expect(() => authorize(admitted, rules)).to.throw('no access section');
  });

  it('comes from no supplementary group of uidgid, and never opens a restricted service', () => {
    expect(() => grantOf(6, 6, 70, 0)).to.throw('no access section');
    expect(() => authorize({ pid: 1, uid: 5, gid: 5 }, rules, true)).to.throw('only root');
  });

  it('gives a token the first user of its section, if that is not root', () => {
    expect(sections.map((one) => tokenCredentials(one).uid)).to.deep.equal([5, NO_USER]);
    expect(tokenCredentials({ ...sections[1]!, uids: [0] }).uid).to.equal(NO_USER);
  });

  it('includes another only with all its services and rights', () => {
    const narrow = [rule('coordination', { read: ['shop/a'] })];
    expect([includes([shop], narrow), includes(narrow, [shop]), includes([staff], narrow)]).to.deep.equal([
      true,
      false,
      false,
    ]);
  });

  it('is empty if another node has sent something else', () => {
    expect(parseGrant(JSON.stringify([shop]))).to.deep.equal([shop]);
    for (const text of ['', '{}', '[null]', '[{"services":["a"],"read":[1],"write":[]}]'])
      expect(parseGrant(text)).to.deep.equal([]);
  });
});
