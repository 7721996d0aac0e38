import { expect } from 'chai';
import { ConfigText } from '../../../../core/daemon/config/config-text.js';
import { dropUnusableListeners, keepOwnSettings, useHostSettings } from '../../../../core/daemon/config/managed.js';
import { ConfigStore } from '../../../../core/daemon/config/store.js';
import { sectionsAt, valueIn } from '../../../../core/daemon/config/syntax/tree.js';

const FILE = `# Our cluster { really }
totem {
\tversion: 2
\t# token: 1
\ttoken: 3000
}
nodelist {
    # Rack A
    node {
        ring0_addr: 2001:db8::1
        # } not the end
    }
    # Rack B
    node {
        ring0_addr: 2001:db8::2
    }
    # Spare
}
`;

function edited(bytes: Buffer | string, edit: (text: ConfigText) => void): Buffer {
  const text = new ConfigText(Buffer.from(bytes), 'corosync.conf');
  edit(text);
  return text.bytes;
}

describe('management: editing corosync.conf', () => {
  it('changes, adds and deletes keys, and touches no other line', () => {
    const result = edited(FILE, (text) => {
      text.set('totem.token', 5000);
      text.set('totem.version', undefined);
      text.set('totem.interface.mcastport', 7000);
      text.set('system.sched_rr', 'no');
    });
    const expected = FILE.replace('\tversion: 2\n', '').replace(
      '3000\n',
      '5000\n\tinterface {\n\t  mcastport: 7000\n\t}\n',
    );
    expect(result.toString()).to.equal(`${expected}system {\n  sched_rr: no\n}\n`);
  });

  it("adds a node in the file's indentation, and removing it restores the file", () => {
    const added = edited(FILE, (text) => {
      text.addNode([['ring0_addr', '2001:db8::3']]);
      text.setInNode(2, 'quorum_votes', 0);
    });
    const section = '    node {\n        ring0_addr: 2001:db8::3\n        quorum_votes: 0\n    }\n';
    expect(added.toString()).to.equal(FILE.replace('# Spare\n', `# Spare\n${section}`));
    expect(edited(added, (text) => text.removeNode(2)).toString()).to.equal(FILE);
  });

  it('keeps the comments around a removed node', () => {
    const result = edited(FILE, (text) => text.removeNode(0)).toString();
    expect(result).to.include('nodelist {\n    # Rack A\n    # Rack B\n    node {\n        ring0_addr: 2001:db8::2\n');
  });

  it('keeps CRLF, Latin-1 beside UTF-8, and a missing last newline', () => {
    const comments = Buffer.concat([Buffer.from('# Größe\r\n'), Buffer.from('# Größe\r\n', 'latin1')]);
    const file = (lines: string) => Buffer.concat([comments, Buffer.from(`totem {\r\n  version: 2\r\n${lines}}`)]);
    expect(edited(file(''), (text) => text.set('totem.token', 1))).to.deep.equal(file('  token: 1\r\n'));
  });

  it('writes a UTF-16 file as UTF-8', () => {
    expect(edited(Buffer.from(`\ufeff${FILE}`, 'utf16le'), () => undefined).toString()).to.equal(FILE);
  });

  it("replaces another host's paths with this one's", () => {
    const file = 'totem {\n  keyfile: /a/key\n}\nsystem {\n  instance: a\n}\n';
    const result = edited(file, (text) =>
      useHostSettings(text, (path) => (path === 'totem.keyfile' ? '/b/key' : undefined)),
    );
    expect(result.toString()).to.equal('totem {\n  keyfile: /b/key\n}\nsystem {\n}\n');
  });

  it('edits nested and repeated sections, which stay valid while the lines above them change', () => {
    const result = edited('pool {\n\tdisk {\n\t\tname: a\n\t}\n}\npool {\n}\n', (text) => {
      const [first, second] = sectionsAt(text.root, 'pool');
      const path = text.addSection(text.addSection(second!, 'disk'), 'path', [['lun', 1]]);
      text.addSection(first!, 'disk', [['name', 'b']]);
      text.setIn(path, 'lun', 2);
      text.remove(sectionsAt(first!, 'disk')[0]!);
      text.setIn(path, 'host', 'ü');
      expect(sectionsAt(text.root, 'pool.*.path').map((one) => valueIn(one, 'lun'))).to.deep.equal(['2']);
    });
    const second = 'pool {\n  disk {\n    path {\n      lun: 2\n      host: ü\n    }\n  }\n}\n';
    expect(result.toString()).to.equal(`pool {\n\tdisk {\n\t\tname: b\n\t}\n}\n${second}`);
  });

  it('refuses a removed section, instead of editing the one that has its lines now', () => {
    const text = new ConfigText(Buffer.from('a {\n}\nb {\n}\n'), 'file');
    const [removed] = sectionsAt(text.root, 'a');
    text.remove(removed!);
    expect(() => text.remove(removed!)).to.throw('was removed');
    expect(() => text.setIn(removed!, 'key', 1)).to.throw('was removed');
  });

  it('refuses what the format cannot express, without quoting the value or changing the text', () => {
    const text = new ConfigText(Buffer.from(FILE), 'file');
    for (const value of ['a{hidden', 'hidden\nkey: 1', ' hidden', 'hidden ', 'hidden'.repeat(90)]) {
      expect(() => text.set('system.state_dir', value)).to.throw(/^(?!.*hidden)file/);
      expect(() => text.set('totem.token', value)).to.throw(/^(?!.*hidden)file/);
    }
    expect(() => text.addSection(text.root, '# a')).to.throw('not a valid name');
    expect(text.bytes.toString()).to.equal(FILE);
  });

  it('does not compile with a misspelt directive', () => {
    // @ts-expect-error The directive is `quorum_votes`.
    new ConfigStore().number('nodelist.node.0.votes');
    // @ts-expect-error The directive is `seed`.
    expect(new ConfigText(Buffer.from('rings {\nseed: a\n}'), 'file').get('rings.seeds')).to.equal(undefined);
  });

  it('refuses a file with wrong syntax, and names the line', () => {
    expect(() => edited('totem {\n  token 1\n}\n', () => undefined)).to.throw(/corosync.conf:2: .*write "token: 1"/);
  });
});

describe('management: the listeners of a node', () => {
  const fileWith = (http: string) => new ConfigText(Buffer.from(`system {\nhttp: ${http}\n}\n`), 'file');

  for (const [pushed, own, result] of [
    ['203.0.113.1:9165', '203.0.113.2:9165', '203.0.113.2:9165'],
    ['[2001:db8::1]:9165', undefined, undefined],
    ['no', '203.0.113.2:9165', '203.0.113.2:9165'],
    ['[::]:9165', '127.0.0.1:9165', '[::]:9165'],
  ] as const) {
    it(`are ${result} after a push of ${pushed} over ${own}`, () => {
      const text = fileWith(pushed);
      keepOwnSettings(text, (path) => (path === 'system.http' ? own : undefined));
      expect(text.get('system.http')).to.equal(result);
    });
  }

  it('are omitted if a joining host lacks their address or a file', () => {
    const texts = ['203.0.113.1:9165', '0.0.0.0:9165\nhttp_token_file: /no/such/file', '127.0.0.1:9165'].map(fileWith);
    texts.forEach(dropUnusableListeners);
    expect(texts.map((text) => text.get('system.http'))).to.deep.equal([undefined, undefined, '127.0.0.1:9165']);
    const withToken = fileWith('127.0.0.1:9165\n}\naccess {\ntoken_file: /no/such/file');
    expect(dropUnusableListeners(withToken).join()).to.contain('system.http is omitted');
  });
});
