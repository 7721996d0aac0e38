import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { generateCodec } from '../../../core/cli/proto.js';
import { withManyRequests } from '../../../core/client/command/context.js';
import { ansiStyle, plainStyle } from '../../../core/client/command/style.js';
import { right, tableLines } from '../../../core/client/command/table.js';
import { messageOf } from '../../../core/base/errors.js';
import { inputOf } from '../../../core/services/cmap/cli/input.js';
import { readKeyFile } from '../../../core/services/cmap/cli/load.js';
import { linesOf } from '../../../core/services/cpg/cli/messages.js';
import { testProgram } from './program.js';

async function* zeros(): AsyncGenerator<Uint8Array> {
  const chunk = new Uint8Array(2 ** 16);
  for (let sent = 0; sent < 2 ** 27; sent += chunk.length) yield chunk;
  throw new Error('the whole input was read');
}

describe('cli: input past a limit', () => {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-sizes-'));
  const image = join(directory, 'image');
  before(() => {
    writeFileSync(image, '');
    truncateSync(image, 3000 * 2 ** 20);
  });
  after(() => rmSync(directory, { recursive: true }));

  for (const command of ['amf check', 'amf load', 'proto', 'service deploy', 'cmap set a.b bin']) {
    it(`is not read by "${command}"`, async () => {
      const refusal = (file: string) =>
        testProgram()
          .run(...command.split(' '), file)
          .catch(messageOf);
      expect(await refusal(image)).to.match(/it (has 3000.0 MB|is too long), and the limit is \d+ (KB|MB|bytes)/);
      expect(await refusal('/dev/zero')).to.contain('it is too long, and the limit is');
    });
  }

  it('is not read from standard input', async () => {
    expect(await readKeyFile('-', zeros()).catch(messageOf)).to.contain('the limit is 4 MB');
    expect(await inputOf('bin', '-', zeros()).catch(messageOf)).to.contain('the limit is 16 KB');
    expect(await linesOf(zeros()).next().catch(messageOf)).to.contain('exceeds 64 MiB');
  });
});

describe('cli: large jobs', () => {
  it('"cpg send" finds the lines however the input is cut', async () => {
    const bytes = Buffer.from('é1\r\n\nb\rc\nlast');
    for (let cut = 0; cut <= bytes.length; cut++) {
      const lines = linesOf(Readable.from([bytes.subarray(0, cut), bytes.subarray(cut)]));
      expect(await Readable.from(lines).toArray()).to.deep.equal(['é1', '', 'b', 'c', 'last']);
    }
  });

  it('a table aligns colors, wide characters and cells of several lines', () => {
    const rows = [
      [ansiStyle.dim('a'), '1', 'x\ny'],
      ['日本語', '100', ''],
    ];
    expect(tableLines(['NAME', right('N'), 'NOTE'], rows, plainStyle)).to.deep.equal([
      'NAME      N  NOTE',
      `${ansiStyle.dim('a')}         1  x`,
      '             y',
      '日本語  100',
    ]);
  });

  // In quadratic time, each of these two takes minutes.
  it('a table has 200,000 rows', () => {
    const rows = Array.from({ length: 200_000 }, (_, i) => [`${i}`, 'x']);
    expect(tableLines(['A', 'B'], rows, plainStyle)[1]).to.equal('0       x');
  });

  it('a message has 18,000 fields in one oneof', () => {
    const fields = Array.from({ length: 18_000 }, (_, i) => `bool f${i} = ${i + 1};`);
    const code = generateCodec(`syntax = "proto3"; message M { oneof o { ${fields.join('\n')} } }`, 'x.proto');
    expect(code.length).to.be.below(500 * fields.length);
  });

  it('the timeout limits the wait for one answer, and not the work', async () => {
    const open = () => Promise.resolve({ close: () => undefined });
    const answers = (pauses: number[]) =>
      withManyRequests({ timeout: 0.2 }, open, async (_client, progress) => {
        for (const ms of pauses) await sleep(ms).then(progress);
        return 'done';
      }).catch(messageOf);
    expect(await answers(Array<number>(30).fill(10))).to.equal('done');
    expect(await answers([10, 250])).to.contain('timed out after 0.2 s');
  });
});
