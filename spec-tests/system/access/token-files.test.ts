import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ConfigText } from '../../../core/daemon/config/config-text.js';
import { loadConfig } from '../../../core/daemon/config/load.js';
import { TokenFiles } from '../../../core/features/coordination/daemon/http/token-files.js';
import { hostWarnings } from '../../../core/daemon/process/requirements.js';
import { readTokens } from '../../../core/daemon/monitoring/http/secrets.js';
import { fakeHost } from '../../core/daemon/config/host.js';
import { BASE } from '../../core/host/containment-run.js';

const HEX = '0f'.repeat(32);
const BASE64 = Buffer.alloc(32, 7).toString('base64');

describe('a token file', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'chorale-'))));
  after(() => rmSync(folder, { recursive: true }));

  function write(name: string, text: string): string {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  }

  const tokensOf = (...lines: string[]) => readTokens('access.token_file', write('token', lines.join('\n')));

  it('has no token in a comment or a separator', () => {
    expect(tokensOf(`#${HEX}`, ` // ${HEX}`, ';OLD', '-- the shop', '-'.repeat(40), HEX)).to.deep.equal([HEX]);
  });

  for (const mark of ['//', '--', ';', '/*', '<!--']) {
    it(`may have tokens of any length that begin with "${mark}"`, () => {
      const tokens = Array.from({ length: 60 }, (_, extra) => mark.padEnd(16 + extra, HEX));
      expect(tokensOf(...tokens)).to.deep.equal(tokens);
    });

    it(`gets a warning with the number of a line that begins with "${mark}", and without its text`, async () => {
      const monitoring = write('monitoring', mark + BASE64);
      const shop = write('shop', `# shop\r\n${HEX}\r\n\r\n${mark}${HEX}\r\n// a note\r\n`);
      const system = `system {\nhttp: 127.0.0.1:9000\nhttp_token_file: ${monitoring}\n}\n`;
      const text = `${BASE}${system}access {\ntoken_file: ${shop}\nservices: tickets\n}\n`;
      const file = join(folder, 'corosync.conf');
      const source = new ConfigText(Buffer.from(text), file).asSource(file);
      const { config } = await loadConfig(source, fakeHost({ local: ['10.0.0.1'] }));
      const expected = [`line 1 of ${monitoring}`, `line 4 of ${shop}`].map(
        (place) => `${place} begins like a comment, but the whole line is a valid token: only "#" before it revokes it`,
      );
      const role = { isInNodelist: true, isLatencyCritical: false };
      expect(hostWarnings(config, { role })).to.include.members(expected);
      const files = new TokenFiles(() => config);
      files.use(files.readForReload(config));
      expect(files.conditions.map((condition) => condition.text)).to.deep.equal(expected);
    });
  }

  it('is refused with a block comment', () => {
    expect(() => tokensOf('/*', HEX, '*/', BASE64)).to.throw('block comment');
  });
});
