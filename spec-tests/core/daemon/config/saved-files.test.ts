import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { readKeyFile } from '../../../../core/services/cmap/cli/load.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { reloadConfig } from '../../../../core/daemon/config/reload.js';
import { decodeConfig } from '../../../../core/platform/text/decode.js';
import { readConfigFile } from '../../../../core/platform/text/read-file.js';
import { Icmap } from '../../../../core/services/cmap/icmap.js';
import { setEntries } from '../../../../core/services/cmap/configuration.js';
import { fakeHost } from './host.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';

const text = (name: string): string =>
  `totem {\nversion: 2\ntransport: udp\ncluster_name: ${name}\n}\nnodelist {\nnode {\nring0_addr: 127.0.0.1\n}\n}\n`;
const utf16 = (content: string, bigEndian: boolean): Buffer => {
  const bytes = Buffer.from(content, 'utf16le');
  return bigEndian ? bytes.swap16() : bytes;
};

describe('files as editors save them', () => {
  const host = fakeHost({ local: ['127.0.0.1'] });
  let directory: string;
  let file: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'chorale-saved-'));
    file = join(directory, 'corosync.conf');
  });
  after(() => rm(directory, { recursive: true }));

  const load = async (bytes: Buffer | string) => {
    await writeFile(file, bytes);
    return loadConfig(file, host);
  };

  for (const [name, bytes, remark] of [
    ['with a byte-order mark', Buffer.from(`\ufeff${text('Zürich')}`), /byte-order mark/],
    ['in UTF-16', utf16(`\ufeff${text('Zürich')}`, false), /UTF-16/],
    ['in UTF-16 with the high byte first', utf16(`\ufeff${text('Zürich')}`, true), /UTF-16/],
    [
      'with a comment in Latin-1',
      Buffer.concat([Buffer.from('# Größe\n', 'latin1'), Buffer.from(text('Zürich'))]),
      undefined,
    ],
    ['with the line ends of Windows', text('Zürich').replaceAll('\n', '\r\n'), undefined],
  ] as const) {
    it(`are read ${name}${remark === undefined ? '' : ', with a warning'}`, async () => {
      const { config, warnings } = await load(bytes);
      expect(config.totem.clusterName).to.equal('Zürich');
      expect(config.totem.interface.mcastAddress).to.equal('239.192.17.19');
      expect(warnings).to.have.length(remark === undefined ? 0 : 1);
      if (remark !== undefined) expect(warnings[0]).to.match(remark).and.to.contain('save it');
    });
  }

  for (const [name, bytes, remedy] of [
    ['in UTF-16 without a mark', utf16(text('Zürich'), false), /UTF-16 without a byte-order mark.*iconv/],
    ['in UTF-16 without a mark, the high byte first', utf16(text('Zürich'), true), /UTF-16 without.*iconv/],
    ['with carriage returns alone', `# A comment\n${text('a')}`.replaceAll('\n', '\r'), /carriage return alone.*tr /],
  ] as const) {
    it(`are refused ${name}`, async () => expect(await load(bytes).catch(String)).to.match(remedy));
  }

  it('give the multicast address of their bytes, as Corosync computes it', async () => {
    const { config, warnings } = await load(Buffer.from(text('Zürich'), 'latin1'));
    // Corosync 3.1.7 puts this into its cmap for the same file.
    expect(config.totem.interface.mcastAddress).to.equal('239.192.17.115');
    expect(config.totem.clusterName).to.equal('Zürich');
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.match(/corosync\.conf:4: this line is not UTF-8/);
    const map = new Icmap();
    setEntries(map, config.entries);
    const { bytes } = map.get('totem.cluster_name')!;
    expect(Buffer.from(bytes).toString('latin1')).to.match(/^Zürich\0?$/);
  });

  it('mean another cluster in another encoding, which a reload says', async () => {
    const { config } = await load(Buffer.from(text('Zürich'), 'latin1'));
    const { notApplied } = reloadConfig(config, (await load(text('Zürich'))).config);
    expect(notApplied.join('\n')).to.contain('totem.cluster_name');
  });

  it('are refused at once when they are too large, or no files', async () => {
    const refusal = (path: string) => readConfigFile(path).then(() => 'nothing', String);
    await truncate(file, 5 * 1024 * 1024);
    expect(await refusal(file)).to.contain('it has 5.0 MB, and the limit is 4 MB');
    expect(await refusal('/dev/zero')).to.contain('it is a device, not a file');
    expect(await refusal(directory)).to.contain('it is a directory, not a file');
    const pipe = join(directory, 'pipe');
    execFileSync('mkfifo', [pipe]);
    expect(await refusal(pipe)).to.contain('it is a pipe, not a file');
    expect(await refusal(join(directory, 'nothing'))).to.contain('ENOENT');
  });

  it('may come from a command of the shell', () => {
    const program =
      "import { readConfigFile } from './core/platform/text/read-file.ts';" +
      'readConfigFile(process.argv[1]).then(({ bytes }) => console.log(String(bytes)), console.error);';
    const script = 'exec "$0" --import=tsx --input-type=module -e "$1" <(printf abc)';
    const run = spawnSync('bash', ['-c', script, process.execPath, program], { encoding: 'utf8' });
    expect(run.stdout + run.stderr).to.equal('abc\n');
  });
});

describe('key files as editors save them', () => {
  let directory: string;
  before(async () => (directory = await mkdtemp(join(tmpdir(), 'chorale-keys-'))));
  after(() => rm(directory, { recursive: true }));

  const read = async (bytes: Buffer | string) => {
    const file = join(directory, 'keys');
    await writeFile(file, bytes);
    return readKeyFile(file, process.stdin).catch((error: Error) => error.message);
  };

  it('are read in every encoding that can be known', async () => {
    const keys = 'my.key u32 7\nmy.text str Zürich\n';
    const expected = await read(keys);
    expect(expected).to.have.length(2);
    for (const bytes of [
      `\ufeff${keys}`,
      utf16(`\ufeff${keys}`, false),
      keys.replaceAll('\n', '\r\n'),
      Buffer.concat([Buffer.from('# Größe\n', 'latin1'), Buffer.from(keys)]),
    ]) {
      expect(await read(bytes)).to.deep.equal(expected);
    }
  });

  it('are refused with the line where that cannot be known, or a character is not seen', async () => {
    expect(await read(Buffer.from('a.b u8 1\nmy.text str Zürich\n', 'latin1'))).to.match(/keys:2: .*UTF-8/);
    expect(await read(utf16('a.b u8 1\n', true))).to.match(/UTF-16 without a byte-order mark.*iconv/);
    expect(await read('# A comment\ra.b u8 1\r')).to.match(/keys:1: .*carriage return alone/);
    expect(await read('a.b u8 1\nmy.\u200bkey u8 1\n')).to.match(/keys:2: .*invisible character.*U\+200B/);
  });
});

describe('decoding', () => {
  it('gives the text of which plugins have stored digests', () => {
    const bytes = Buffer.concat([Buffer.from('\ufeffü\r\n'), Buffer.from('ü\n # ü\n', 'latin1'), Buffer.from('# ü')]);
    expect(decodeConfig(bytes)).to.equal('ü\r\nü\n # \ufffd\n# ü');
  });
});
