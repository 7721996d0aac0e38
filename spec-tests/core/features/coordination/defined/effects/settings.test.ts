import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { format } from 'node:util';
import { expect } from 'chai';
import { hasPasswords } from '../../../../../../core/base/passwords.js';
import { modeFor } from '../../../../../../core/daemon/config/file-mode.js';
import { plainJson } from '../../../../../../core/base/plain-json.js';
import { effectiveSettings } from '../../../../../../core/daemon/config/effective.js';
import { loadConfig } from '../../../../../../core/daemon/config/load.js';
import { fileWithoutPasswords } from '../../../../../../core/daemon/config/masked-file.js';
import { hideSecrets } from '../../../../../../core/features/coordination/defined/settings.js';
import { withoutKey } from '../../../../../../core/daemon/flight-recorder.js';
import { checkedVersion } from '../../../../../../core/features/management/daemon/push.js';

const SECRET = 'hunter2hunter2';
const BASE = `totem {\nversion: 2\ncluster_name: a\n}\nquorum {\nprovider: corosync_votequorum\n}
nodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n`;
const section = (lines: string): string => `service_settings {\norders {\n${lines}\n}\n}\n`;

describe('the section service_settings', () => {
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'settings-'))));
  after(() => rmSync(directory, { recursive: true }));

  function write(name: string, text: string): string {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  }
  const load = (text: string) => loadConfig(write('corosync.conf', BASE + text));
  const messagesOf = (text: string) =>
    load(text).then(({ warnings, config }) => plainJson([warnings, config.entries]), String);

  it('gives its values only to the service, whatever their names', async () => {
    const file = write('pin', `\ufeff${SECRET}\r\n`);
    const text = section(`hook: ${SECRET}\n# ${SECRET}`) + section(`pin_from_file: ${file}`);
    const { config, warnings } = await load(text);
    expect(config.serviceSettings).to.deep.equal({ orders: { hook: SECRET, pin_from_file: file, pin: SECRET } });
    const shown = [
      warnings,
      config.entries,
      withoutKey(config),
      [...effectiveSettings(config)],
      fileWithoutPasswords(text),
    ];
    expect(plainJson(shown)).not.to.include(SECRET);
  });

  it('has its secrets masked as console.log writes them, and without the scheme of a header', () => {
    const settings = {
      tls_key: `-----BEGIN KEY-----\r\n${'A'.repeat(64)}\r\n${'B'.repeat(64)}\r\n-----END KEY-----`,
      password: 'CCC"\\CCC',
      authorization: 'Bearer DDDDDDDD',
    };
    expect(hideSecrets(format(settings, 'DDDDDDDD is not valid'), settings)).not.to.match(/[A-D]{3}/);
  });

  it('quotes no value in the message for a mistake', async () => {
    for (const [text, message] of [
      [section(`hook = ${SECRET}`), 'on lines of their own'],
      [section(`hook: {${SECRET}}`), 'use KEY_from_file'],
      [`service_settings { orders { hook: ${SECRET} } }`, 'on lines of their own'],
      [section(`hook: ${SECRET}\nhook: 2`), 'replaces an earlier value'],
      [section(`hook_from_file: ${SECRET}`), 'not an absolute path'],
      [section(`hook_from_file: ${directory}`), 'not a regular file'],
      [`service_settings {\nhook: ${SECRET}\n}\n`, 'this line is ignored'],
      [section(`hook: ${SECRET}`).replace('orders', './orders.js'), 'not its file'],
      [section(`hook: ${SECRET}`).replace('_settings', '-setting'), 'outside of all other sections'],
    ] as const)
      expect(await messagesOf(text), text)
        .to.include(message)
        .and.not.include(SECRET);
  });

  it("keeps a file with programs' parameters from other users, whatever their names", () => {
    const modeOf = (text: string): number => modeFor(Buffer.from(text), 0o644);
    const texts = [section('dbpw: tulip'), 'fencing {\ndevice {\npin: 1234\n}\n}\n', ' amf{\n}\n'];
    expect(texts.map(modeOf)).to.deep.equal([0o600, 0o600, 0o600]);
    expect(modeOf('# amf and fencing come later\nservice {\nname: chorale/amf\n}\n')).to.equal(0o644);
  });

  it('refuses a secret that a push would send to the recordings', async () => {
    const text = `system {\nmanage_config: yes\nflight_recorder: ${directory}/rec\n}\n${section(`stripe_key: ${SECRET}`)}`;
    expect(await messagesOf(text))
      .to.include('KEY_from_file')
      .and.not.include(SECRET);
    expect(() => checkedVersion(Buffer.from(text), 'the file')).to.throw('KEY_from_file');
    expect([text, section('stripe_key_from_file: /a')].map(hasPasswords)).to.deep.equal([true, false]);
  });
});
