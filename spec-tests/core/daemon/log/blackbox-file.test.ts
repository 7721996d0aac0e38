import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { readLog, type LogEntry } from '../../../../core/cli/journal/index.js';
import { BlackboxFile } from '../../../../core/daemon/log/blackbox-file.js';
import { RecentLines } from '../../../../core/daemon/log/recent-lines.js';
import { spawnSync } from '../../../support/commands.js';

const SOURCES = join(import.meta.dirname, '../../../../native/blackbox');
const ODD = 'ü € 😀 "\\ \n\t\u0001 %s';

const WRITER = String.raw`#include <signal.h>
#include "chorale-blackbox.h"
int main(void) {
  if (chorale_blackbox_open("small", 100) || chorale_blackbox_open(".", 0)) return 1;
  chorale_blackbox *blackbox = chorale_blackbox_open("c", 65536);
  for (int i = 1; i <= 3000; i++) chorale_blackbox_record(blackbox, LOG_ERR, "C", "%d%*s", i, i % 97, "");
  chorale_blackbox_record(blackbox, LOG_INFO, "C", "%5000s", "");
  chorale_blackbox_record(blackbox, LOG_INFO, "C", "%s \xff\xed\xa0\x80", "ü € 😀 \"\\ \n\t\1 %s");
  raise(SIGKILL);
}`;

describe('the blackbox file', () => {
  let directory: string;
  const warnings: string[] = [];
  const at = (name: string): string => join(directory, name);
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'blackbox-'));
    warnings.length = 0;
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  async function read(name: string): Promise<LogEntry[]> {
    const entries = [];
    for await (const entry of readLog([at(name)], { notice: expect.fail })) entries.push(entry);
    return entries;
  }
  const texts = async (name: string): Promise<string[]> => (await read(name)).map(({ text }) => text);

  /** A run that is not closed stands for a killed daemon. */
  async function run(first: string, mapped = at('mapped')) {
    const recent = new RecentLines();
    const push = (text: string): void => recent.push({ timeMs: 1.8e12, rank: 7, facility: 3, subsystem: 'MAIN', text });
    push(first);
    const file = new BlackboxFile(directory, 2, mapped, recent, {
      ...silentLogger,
      log: (_, text) => void warnings.push(text),
    });
    await file.start();
    return { recent, push, file };
  }

  it('has the newest lines with their positions at once, and the next run keeps them', async () => {
    const { recent, push } = await run('first');
    recent.follow({
      nodeId: 2,
      orderedRing: { ringId: { representative: 1, seq: 28 }, members: [1, 2] },
      delivered: 9,
    });
    for (let i = 0; i < 8000; i++) push(`${i} ${ODD}`);
    const entries = await read('blackbox');
    expect(entries).to.have.length.within(4096, 7999);
    expect(entries[0]).to.deep.include({ nodeId: 2, ring: '1.1c', members: [1, 2], sequence: 9, timeMs: 1.8e12 });
    expect(entries.at(-1)).to.include({ text: `7999 ${ODD}`, severity: 'debug', number: 8001 });
    await (await run('second')).file.close();
    expect((await texts('blackbox.1')).at(-1)).to.equal(`7999 ${ODD}`);
    expect(await texts('blackbox')).to.deep.equal(['second']);
    expect(readdirSync(directory)).to.deep.equal(['blackbox', 'blackbox.1']);
    expect(lstatSync(at('blackbox')).mode).to.equal(0o100600);
  });

  it('keeps the older file after a reboot, and outlasts a file that fails', async () => {
    await (await run('first')).file.close();
    const { push } = await run('second');
    truncateSync(at('mapped'));
    push('without a SIGBUS');
    rmSync(at('mapped'));
    const { file } = await run('third', at('missing/mapped'));
    expect(existsSync(at('blackbox'))).to.equal(false);
    await file.close();
    expect([await texts('blackbox.1'), await texts('blackbox')]).to.deep.equal([['first'], ['third']]);
    expect(warnings).to.have.length(1);
  });

  it('leaves the file of another daemon in the same directory alone', async () => {
    const { push } = await run('first');
    await (await run('other', at('other'))).file.close();
    push('second');
    expect([await texts('blackbox'), await texts('blackbox.node2')]).to.deep.equal([['first', 'second'], ['other']]);
  });

  it('is not saved through a link that has its temporary name', async () => {
    writeFileSync(at('other'), 'untouched');
    symlinkSync(at('other'), at('blackbox.tmp'));
    await (await run('first')).file.close();
    expect(readFileSync(at('other'), 'utf8')).to.equal('untouched');
    expect(lstatSync(at('blackbox')).mode).to.equal(0o100600);
    expect(await texts('blackbox')).to.deep.equal(['first']);
  });

  it('is the same in C and in TypeScript', async function () {
    this.timeout(30_000);
    const execute = (program: string, ...words: string[]) =>
      spawnSync(program, words, { cwd: directory, encoding: 'utf8' });
    writeFileSync(at('writer.c'), WRITER);
    const flags = ['-std=c99', '-Wall', '-Wextra', '-Werror', '-pthread', '-I', SOURCES];
    expect(execute('cc', ...flags, '-c', join(SOURCES, 'chorale-blackbox.c')).stderr).to.equal('');
    for (const [source, name] of Object.entries({ 'writer.c': 'writer', [join(SOURCES, 'example.c')]: 'example' }))
      expect(execute('cc', ...flags, source, 'chorale-blackbox.o', '-o', name).stderr).to.equal('');
    expect(execute('./writer').signal).to.equal('SIGKILL');
    const written = await texts('c');
    expect(written.length).to.be.within(300, 1000);
    expect(written.slice(-2)).to.deep.equal([`${' '.repeat(4000)} ...`, `${ODD} ${'\ufffd'.repeat(4)}`]);
    expect(execute('./example', 'c').stdout).to.equal(written.map((text) => `[C] ${text}\n`).join(''));
    await run(ODD);
    expect(execute('./example', 'blackbox').stdout).to.equal(`[MAIN] ${ODD}\n`);
    expect(execute('./example', 'writer.c').stderr).to.contain('Invalid argument');
  });
});
