import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { openFlightRecorder, readLog } from '../../../../core/cli/journal/index.js';
import { spawnSync } from '../../../support/commands.js';

const DIST = join(import.meta.dirname, '../../../../dist/core');

describe("a program's flight recorder", () => {
  let directory: string;
  let path: string;
  beforeEach(() => void (path = join((directory = mkdtempSync(join(tmpdir(), 'recorder-'))), 'blackbox')));
  afterEach(() => rmSync(directory, { recursive: true }));

  /** The texts, and then the notices. */
  async function read(file = path): Promise<string[]> {
    const texts: string[] = [];
    for await (const { text } of readLog([file], { notice: (notice) => texts.push(notice) })) texts.push(text);
    return texts;
  }

  it('has the latest records without a gap, wherever it is in its file', async () => {
    using recorder = openFlightRecorder(path, { maxBytes: 65_536 });
    const written: string[] = [];
    for (let at = 0; at < 1500; at++) {
      written.push(`${at} %s "\n${'ü'.repeat((at * 37) % 300)}`);
      recorder.record('debug', 'TEST', written.at(-1));
      if (at % 41 !== 0) continue;
      const texts = await read();
      expect(texts).to.deep.equal(written.slice(-texts.length)).and.have.length.above(Math.min(at, 140));
      expect(statSync(path).size).to.be.at.most(65_536);
    }
  });

  it('keeps the previous file, and reports a damaged record', async () => {
    using recorder = openFlightRecorder(path);
    for (const text of ['first', 'second', 'third']) recorder.record('info', 'TEST', text);
    writeFileSync(path, readFileSync(path, 'utf8').replace('second', 'secund'));
    openFlightRecorder(path).close();
    expect(await read()).to.deep.equal([]);
    expect(`${await read(`${path}.1`)}`).to.match(/^first,third,.*1 of its records/);
  });

  it('reports a damaged last record, and ignores spaces at the ends of lines', async () => {
    using recorder = openFlightRecorder(path);
    for (const value of [Array(7).fill(0), 'last']) recorder.record('info', 'TEST', value);
    writeFileSync(path, readFileSync(path, 'utf8').replace('last', 'lost').replaceAll('\n', ' \r\n'));
    expect(`${await read()}`).to.match(/^\[ (0, ){6}0 \],.*1 of its records/);
  });

  it('outlasts a disk that takes no more, and shows chorale log an uncaught exception', () => {
    const script = `const recorder = (await import(process.argv[1])).openFlightRecorder(process.argv[2]);
      for (const text of ['small', 'x'.repeat(4000), 'x'.repeat(4000)]) recorder.record('info', 'TEST', text);
      throw new Error('the end');`;
    const program = [process.execPath, '--input-type=module', '-e', script, `${DIST}/cli/journal/index.js`, path];
    expect(spawnSync('prlimit', ['--fsize=3000', ...program]).status).to.equal(1);
    const { stdout, stderr } = spawnSync(process.execPath, [`${DIST}/cli/chorale.js`, 'log', path], {
      encoding: 'utf8',
    });
    expect(stdout).to.match(/TEST *\] small\n.*crit .*Uncaught Error: the end/);
    expect(stderr).to.include('2 of its records');
  });
});
