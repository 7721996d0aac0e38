import { expect } from 'chai';
import { conf, failure, FILE, load } from './host.js';

const NO_BREAK_SPACE = '\u00a0';
const ZERO_WIDTH_SPACE = '\u200b';
const SOFT_HYPHEN = '\u00ad';

const GOOD = conf({ totem: 'token: 5000' });

/** Replaces one text of the good configuration, which has to have it. */
function with_(from: string, to: string): string {
  expect(GOOD).to.contain(from);
  return GOOD.replace(from, to);
}

/** What a person is told: warnings first, each line without the file's name. */
async function told(text: string): Promise<string[]> {
  const { message } = await failure(text);
  return message.replaceAll(`${FILE}:`, '').split('\n');
}

describe('how people write values', () => {
  for (const [name, text] of [
    ['a no-break space behind a number', with_('5000', `5000${NO_BREAK_SPACE}`)],
    ['a no-break space before a number', with_(' 5000', `${NO_BREAK_SPACE}5000`)],
    ['lines indented by no-break spaces', with_('token', `${NO_BREAK_SPACE}${NO_BREAK_SPACE}token`)],
    ['a zero width space in the name of a key', with_('token', `to${ZERO_WIDTH_SPACE}ken`)],
    ['a soft hyphen in a word', with_('udpu', `ud${SOFT_HYPHEN}pu`)],
    ['a no-break space before a brace', with_('totem {', `totem${NO_BREAK_SPACE}{`)],
    ['a no-break space behind a closing brace', with_('}\nnodelist', `}${NO_BREAK_SPACE}\nnodelist`)],
    ['a zero width space behind an address', with_('10.0.0.1', `10.0.0.1${ZERO_WIDTH_SPACE}`)],
  ] as const) {
    it(`reads ${name}, and says so`, async () => {
      const { config, warnings } = await load(text);
      expect(config.totem).to.include({ tokenMs: 5000, transport: 'udpu' });
      expect(config.localNode.address).to.equal('10.0.0.1');
      expect(warnings.join('\n')).to.match(/invisible character, U\+00(A0|AD)|invisible character, U\+200B/);
      expect(warnings).to.have.length(1);
    });
  }

  it('tells of many invisible characters once', async () => {
    const { warnings } = await load(GOOD.replaceAll('\n', `\n${NO_BREAK_SPACE}`));
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.match(/and those of \d+ more lines/);
  });

  for (const [name, line, shop] of [
    ['a comment', 'shop # the old one', 'shop'],
    ['quotation marks', '"shop"', 'shop'],
    ['quotation marks of a word processor', '\u201eshop\u201c', 'shop'],
    ['an invisible character', `shop${NO_BREAK_SPACE}`, 'shop'],
  ] as const) {
    it(`keeps ${name} that Corosync keeps in a name, and says so`, async () => {
      const { config, warnings } = await load(conf({ totem: `cluster_name: ${line}` }));
      expect(config.totem.clusterName).to.equal(line);
      expect(warnings.join('\n')).to.contain(`write "cluster_name: ${shop}" if that is not meant`);
      expect(warnings).to.have.length(1);
    });
  }

  it('takes a # within a name for what it is', async () => {
    expect((await load(conf({ totem: 'cluster_name: shop#2' }))).warnings).to.deep.equal([]);
  });

  for (const [written, line, why] of [
    ['token: 5000 # slow switch', 'token: 5000', 'a comment needs a line of its own'],
    ['token: 5000 // slow switch', 'token: 5000', 'a comment needs a line of its own'],
    ['token: "5000"', 'token: 5000', 'without quotation marks'],
    ['token: 5000;', 'token: 5000', 'without punctuation'],
    ['token: 5,000', 'token: 5000', ''],
    ['token: 5000 ms', 'token: 5000', ''],
    ['token: 5 s', 'token: 5000', ''],
    ['token: \uff15\uff10\uff10\uff10', 'token: 5000', ''],
    ['token = 5000', 'token: 5000', ''],
    ['token 5000', 'token: 5000', ''],
    ['"token": 5000', 'token: VALUE', ''],
    ['ip_version: IPv4', 'ip_version: ipv4', ''],
  ] as const) {
    it(`says what to write instead of ${written}`, async () => {
      const lines = await told(with_('token: 5000', written));
      expect(lines).to.have.length(1);
      expect(lines[0]).to.match(/^4: /).and.to.contain(`write "${line}"`).and.to.contain(why);
    });
  }

  for (const [written, address, why] of [
    ['10.0.0.1:5405', '10.0.0.1', 'mcastport: 5405'],
    ['10.0.0.1/24', '10.0.0.1', 'prefix'],
    ['[fd00::1]:5405', 'fd00::1', 'brackets'],
    ['"10.0.0.1"', '10.0.0.1', 'quotation marks'],
    ['10.0.0.1 # eth0', '10.0.0.1', 'comment'],
    ['10.0.0.1, 10.1.0.1', '10.0.0.1', 'one address'],
    ['udp://10.0.0.1', '10.0.0.1', 'not a URL'],
  ] as const) {
    it(`says what to write instead of the address ${written}`, async () => {
      const lines = await told(with_('10.0.0.1', written));
      expect(lines).to.have.length(1);
      expect(lines[0]).to.contain(`write "ring0_addr: ${address}"`).and.to.contain(why);
    });
  }

  it('says which address one with zeros in front is', async () => {
    const { warnings } = await load(with_('10.0.0.1', '10.0.0.010'), {
      names: { '10.0.0.010': ['10.0.0.8'] },
      local: ['10.0.0.8'],
    });
    expect(warnings.join('\n')).to.contain('means 10.0.0.8');
  });

  it('says what to write instead of words for yes and no', async () => {
    expect(await told(conf({ quorum: 'two_node: yes' }))).to.match(/write "two_node: 1"/);
    expect(await told(conf({ logging: 'to_syslog: true' }))).to.match(/write "to_syslog: yes"/);
    expect(await told(conf({ logging: 'debug: yes' }))).to.match(/write "debug: on"/);
    expect(await told(conf({ quorum: 'provider: votequorum' }))).to.match(/write "provider: corosync_votequorum"/);
  });

  it('says what to write instead of encryption and priorities of links', async () => {
    expect(await told(conf({ totem: 'secauth: on' }))).to.match(/encryption needs "transport: knet"/);
    expect(await told(conf({ totem: 'crypto_hash: SHA1' }))).to.match(/encryption needs "transport: knet"/);
    const priority = conf({ totem: 'interface {\nknet_link_priority: 5\n}' });
    expect(await told(priority)).to.match(/remove the line, or write "knet_link_priority: 1"/);
  });

  it('says that a secauth that Corosync does not understand leaves the ring open', async () => {
    const { warnings } = await load(conf({ totem: 'secauth: yes' }));
    expect(warnings.join('\n')).to.match(/taken as the default, off; .*write "secauth: on"/);
  });

  it('shows no secret, however its name is written', async () => {
    for (const line of ['key: "hunter2"', 'Key: hunter2', '"key": hunter2', 'key = hunter2', `key: hunter2\u200b`]) {
      const text = conf({ totem: line });
      const said = await load(text).then(({ warnings }) => warnings.join('\n'), String);
      expect(said, line).to.not.contain('hunter').and.to.not.equal('');
    }
  });
});

describe('how people write names', () => {
  for (const [written, meant] of [
    ['Token: 5000', 'totem.token'],
    ['tokne: 5000', 'totem.token'],
    ['wait_for_all: 1', 'quorum.wait_for_all'],
    ['mcastport: 5405', 'totem.interface.mcastport'],
    ['quorum_votes: 2', 'nodelist.node.quorum_votes'],
    ['cluster-name: shop', 'totem.cluster_name'],
    ['name: shop', 'totem.cluster_name'],
  ] as const) {
    it(`guesses what ${written} means in totem`, async () => {
      const { warnings } = await load(conf({ totem: written }));
      expect(warnings).to.have.length(1);
      expect(warnings[0]).to.contain(`did you mean "${meant}"?`);
    });
  }

  it('guesses keys that stand in no section, or in one within', async () => {
    const { warnings } = await load(conf({ totem: 'interface {\ntoken: 5\n}', rest: 'cluster_name: shop\n' }));
    expect(warnings.join('\n')).to.contain('did you mean "totem.token"?').and.to.contain('"totem.cluster_name"?');
  });

  for (const [name, text, message] of [
    [
      'a transport with a Cyrillic letter in its name',
      with_('transport', 'transp\u043ert'),
      /^3: .*"\u043e" \(U\+043E\) is not a valid character; did you mean "totem\.transport"\?$/,
    ],
    ['a blank in a name', conf({ totem: 'cluster name: shop' }), /^4: .*did you mean "totem\.cluster_name"\?$/],
    ['a section in capitals', with_('totem {', 'Totem {'), /^1: Totem: is not a known section here.* totem \{ \}$/],
    ['a mistyped section', with_('nodelist {', 'nodeslist {'), /^6: nodeslist: .* nodelist \{ \}$/],
    ['a node in capitals', with_('node {', 'Node {'), /^7: nodelist\.Node: .* nodelist \{ node \{ \} \}$/],
    ['a section in quotation marks', with_('totem {', '"totem" {'), /^1: "totem": .*write "totem \{"$/],
    ['a mistyped transport', with_('transport', 'trasport'), /^3: .*did you mean "totem\.transport"\?$/],
    [
      'a transport in another section',
      conf({ totem: 'interface {\ntransport: udpu\n}' }).replace('transport: udpu\n', ''),
      /^4: .*did you mean "totem\.transport"\?$/,
    ],
    ['a version in capitals', with_('version', 'Version'), /^2: .*did you mean "totem\.version"\?$/],
    ['an address that is called so', with_('ring0_addr', 'addr'), /^8: .*did you mean "nodelist\.node\.ring0_addr"\?$/],
    ['nodes beside their list', with_('nodelist {\nnode {', 'node {\nx {'), /^6: node: .*nodelist \{ node \{ \} \}$/],
    ['a brace on the next line', with_('totem {', 'totem\n{'), /^1: .*write "totem \{"$/],
    ['a comment behind a brace', with_('totem {', 'totem { # the ring'), /^1: .*"# the ring"/],
    [
      'a section on one line',
      GOOD.replace(/node \{[^}]*\}/, 'node { ring0_addr: 10.0.0.1 }'),
      /^7: .*line of its own$/,
    ],
    [
      'a missing brace',
      with_('}\nnodelist', 'nodelist'),
      /^1: totem: .*never closed; add its "}", before line 5 probably$/,
    ],
    ['nothing', '\n# later\n', /^.*no section in it/],
  ] as const) {
    it(`tells of ${name} once, and of nothing that follows from it`, async () => {
      const lines = await told(text);
      expect(lines, lines.join('\n')).to.have.length(1);
      expect(lines[0]).to.match(message);
    });
  }

  it('says of other files that they are no configuration', async () => {
    for (const text of [
      '<html>\n<body>\nNot found\n</body></html>',
      'totem:\n  version: 2\n',
      '[totem]\nversion=2\n',
    ]) {
      const lines = await told(text);
      expect(lines.at(-1), text).to.contain('no section in it');
      expect(lines.join('\n'), text).to.not.contain('is missing');
    }
  });

  it('shows warnings with errors, because they may tell of the cause', async () => {
    const text = conf({ totem: 'tokne: 5000\nconsensus: x' });
    expect(await told(text)).to.deep.equal([
      'warning: 4: totem.tokne: "5000": is not a directive and is only kept in cmap; did you mean "totem.token"?',
      '5: totem.consensus: "x": must be a whole number from 30 to 2147483647, or 0 for the default',
    ]);
  });
});
