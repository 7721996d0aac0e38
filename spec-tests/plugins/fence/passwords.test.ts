import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { hasPasswords, maskedValue, secretsIn, shownText } from '../../../core/base/passwords.js';
import { ConfigFile } from '../../../core/features/management/daemon/config-file.js';
import { checkConfiguration } from '../../../core/roles/check.js';
import { reservePort } from '../../../core/platform/free-port.js';

describe('passwords', () => {
  for (const [masked, password = 'Plum7'] of [
    ['username=u,password=***,ro'],
    ['rw,pass=***,vers=3.0', 'a b;c,,d=e'],
    ['password=***,username=u', 'a b,,c'],
    ['ro,password2=***'],
    ['user=u%***,ro'],
    ['name=admin,secret=***', 'AQB+/x=='],
    ['host=db password=*** port=1', "'a b'"],
    ['Server=db;Pwd=***;Port=1', 'a,b'],
    ['-v --password *** -x'],
    ['--db-password=***'],
    ['PGPASSWORD=***'],
    ['postgres://u:***@db:5432/x', 'p@ss/word'],
    ['redis://:***@db'],
    ['https://h/x?api_key=***&y=1'],
  ] as [string, string?][]) {
    it(`are masked in "${masked}"`, () => {
      const options = masked.replace('***', password);
      const document = (value: string) =>
        JSON.stringify(['cluster', {}, [['rm', {}, [['netfs', { options: value }, []]]]]]);
      expect(shownText('cluster.document', document(options))).to.equal(document(masked));
      expect(shownText('service.0.options', options)).to.equal(masked);
      expect(maskedValue('options', masked), 'in a replay').to.equal(masked);
      expect(secretsIn('options', options)).to.include(password);
      expect(hasPasswords(`<netfs options="${options.replaceAll('&', '&amp;')}"/>`)).to.equal(true);
      expect(hasPasswords(`device {\n\toptions: ${options}\n}`)).to.equal(true);
    });
  }

  it('are not found in other values', () => {
    for (const value of [
      'rw,credentials=/etc/x',
      'password_file=/x',
      'ssh://u@h:22/',
      'http://h:80/a@b',
      'guest,password=,ro',
    ])
      expect(maskedValue('options', value)).to.equal(value);
    for (const text of ['token: 3000', '<totem token="3000"/>', 'password_script: /x', 'keyfile: /x', 'bypass: yes'])
      expect(hasPasswords(text), text).to.equal(false);
  });

  it('are reported by choraled -t in each file that every user can read', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-modes-'));
    const [own, amf] = [join(directory, 'corosync.conf'), join(directory, 'amf.json')];
    const sections = [
      `totem {\nversion: 2\ntransport: udpu\ninterface {\nmcastport: ${reservePort()}\n}\n}`,
      'nodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}',
      `system {\nstate_dir: ${directory}\n}\nservice {\nname: chorale/amf\n}\n# password: x\n`,
    ];
    async function reportedWith(mode: number): Promise<string[]> {
      for (const file of [own, amf]) chmodSync(file, mode);
      const { lines } = await checkConfiguration(own, undefined);
      return lines.flatMap((line) => /^warning: (.+) has passwords/.exec(line)?.[1] ?? []);
    }
    try {
      writeFileSync(own, sections.join('\n'));
      const components = { db: { command: 'db --password Plum7' } };
      writeFileSync(amf, JSON.stringify({ applications: { shop: { components } } }));
      expect(await reportedWith(0o644)).to.deep.equal([own, amf]);
      expect(await reportedWith(0o600)).to.deep.equal([]);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it('make a managed file and its previous version private', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-modes-'));
    const path = join(directory, 'corosync.conf');
    const modeOf = (name: string): string => (statSync(name).mode & 0o777).toString(8);
    async function modesAfter(before: string, after: string): Promise<string[]> {
      writeFileSync(path, before);
      chmodSync(path, 0o644);
      const file = new ConfigFile(path);
      const prepared = modeOf(await file.prepare(2, Buffer.from(after)));
      await file.install(2);
      return [prepared, modeOf(path), modeOf(`${path}.previous`)];
    }
    try {
      for (const secret of ['password: x', '# passwd: x', `key: ${'k'.repeat(128)}`]) {
        expect(await modesAfter('token: 1000', secret)).to.deep.equal(['600', '600', '644']);
        expect(await modesAfter(secret, 'token: 1000')).to.deep.equal(['644', '644', '600']);
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
