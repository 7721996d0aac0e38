import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LogError, readLog, type LogEntry, type ReadLogOptions } from '../../../../core/cli/journal/index.js';
import { RecentLines } from '../../../../core/daemon/log/recent-lines.js';
import { recordsOf } from '../../../../core/daemon/log/log-page.js';
import { formatLine } from '../../../../core/base/log-line.js';
import { spawnSync } from '../../../support/commands.js';
import { programFile } from '../../../support/program-file.js';

const CHORALE = join(import.meta.dirname, '../../../../core/cli/chorale.ts');

const START = new Date(2026, 0, 31, 12).getTime();

/** What a daemon of 0.7.0 writes when it fails: ten lines, the first two before its first ring. */
function writeFailure(path: string, nodeId: number, skewMs = 0): void {
  const recent = new RecentLines();
  const node = { nodeId, orderedRing: undefined as { ringId: object; members: number[] } | undefined, delivered: 0 };
  recent.follow(node as never);
  for (let i = 0; i < 10; i++) {
    if (i === 2) node.orderedRing = { ringId: { representative: 1, seq: 0x1c }, members: [1, 2] };
    if (i > 2) node.delivered += 10;
    const line = { timeMs: START + skewMs + i * 1000 + nodeId, rank: i % 2 === 0 ? 5 : 7, facility: 3 };
    recent.push({ ...line, subsystem: i % 3 === 0 ? 'TOTEM' : 'VOTEQUORUM', text: `${nodeId}:${i}` });
  }
  const lines = recordsOf(recent.after(0)).map((record) => `${JSON.stringify(record)}\n`);
  writeFileSync(path, lines.join(''));
}

describe('the log of nodes that are gone', () => {
  const notices: string[] = [];
  let directory: string;
  const path = (name: string): string => join(directory, name);
  const read = async (names: readonly string[], options: ReadLogOptions = {}): Promise<LogEntry[]> => {
    notices.length = 0;
    const entries: LogEntry[] = [];
    const notice = (text: string): void => void notices.push(text);
    for await (const entry of readLog(names.map(path), { notice, ...options })) entries.push(entry);
    return entries;
  };
  const texts = (entries: readonly LogEntry[]): string => entries.map(({ text }) => text).join(' ');
  const refusal = async (name: string): Promise<string> => {
    const error = await read([name]).then(
      () => new Error('it was read'),
      (reason: Error) => reason,
    );
    expect(error).to.be.instanceOf(LogError);
    return error.message;
  };

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-journal-'));
    writeFailure(path('n1'), 1);
    writeFailure(path('n2'), 2, -3_600_000);
  });
  after(() => rmSync(directory, { recursive: true }));

  it('is what they kept, with where they were in the order', async () => {
    const entries = await read(['n1']);
    expect(entries).to.have.length(10);
    expect(entries[0]).to.deep.equal({
      timeMs: START + 1,
      severity: 'notice',
      subsystem: 'TOTEM',
      text: '1:0',
      number: 1,
      nodeId: 1,
      source: path('n1'),
    });
    expect(entries[9]).to.deep.include({ severity: 'debug', ring: '1.1c', sequence: 70, members: [1, 2] });
    expect(notices).to.deep.equal([]);
  });

  it('is merged in the order of the ring, though a clock is an hour late', async () => {
    const all = await read(['n1', 'n2']);
    const onRing = all.filter(({ ring }) => ring !== undefined).map(({ sequence }) => sequence!);
    expect(onRing).to.have.length(16);
    expect(onRing).to.deep.equal([...onRing].sort((a, b) => a - b));
  });

  it('comes through pipes as well, also as the command prints it for programs', async () => {
    const script = `exec "$@" <(cat ${path('n1')}) <("\${@:1:$#}" ${path('n2')} --json) --json`;
    const words = [process.execPath, ...programFile(CHORALE), 'log'];
    const { stdout, stderr } = spawnSync('bash', ['-c', script, 'bash', ...words], { encoding: 'utf8' });
    expect(stderr).to.equal('');
    const piped = stdout
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as LogEntry).text);
    expect(piped.join(' ')).to.equal(texts(await read(['n1', 'n2'])));
  });

  it('is filtered by subsystem, severity, time and node', async () => {
    expect(texts(await read(['n1'], { subsystems: ['totem'] }))).to.equal('1:0 1:3 1:6 1:9');
    // Corosync's name of the same.
    expect(texts(await read(['n1'], { subsystems: ['VOTEQ'], severity: 'notice' }))).to.equal('1:2 1:4 1:8');
    const span = { since: new Date(START + 4000), until: new Date(START + 6500) };
    expect(texts(await read(['n1'], span))).to.equal('1:4 1:5 1:6');
    expect(texts(await read(['n1', 'n2'], { nodes: [2], subsystems: ['TOTEM'] }))).to.equal('2:0 2:3 2:6 2:9');
  });

  it('is read as far as it goes where it is damaged or cut off', async () => {
    const lines = readFileSync(path('n1'), 'utf8').split('\n');
    lines[3] = 'xx';
    lines[8] = lines[8]!.slice(0, 40);
    writeFileSync(path('cut'), lines.slice(0, 9).join('\r\n'));
    expect(texts(await read(['cut']))).to.equal('1:0 1:1 1:2 1:4 1:5 1:6 1:7');
    expect(notices).to.have.length(1);
    expect(notices[0]).to.match(/cut: 2 lines, the first of them line 4, are damaged/);
  });

  it('may be a log file, whose lines have no year', async () => {
    const identity = { program: 'choraled', hostname: 'n3', pid: 17 };
    const line = (timeMs: number, text: string): string =>
      formatLine({ timeMs, rank: 5, subsystem: 'TOTEM', text, facility: 3 }, 'file', 'hires', identity);
    const [before, after] = [new Date(2025, 11, 31, 23, 59), new Date(2026, 0, 1, 0, 1)];
    writeFileSync(path('text'), `${line(before.getTime(), 'one')}\nstray\n${line(after.getTime(), 'two')}\n`);
    utimesSync(path('text'), after, after);
    const entries = await read(['text']);
    expect(entries.map(({ timeMs }) => timeMs)).to.deep.equal([before.getTime(), after.getTime()]);
    expect(entries[0]).to.include({ host: 'n3', subsystem: 'TOTEM', severity: 'notice', text: 'one' });
    expect(notices[0]).to.match(/line 2 is damaged/);
    expect(await read(['text'], { nodes: ['n3'] })).to.have.length(2);
    expect(await read(['text'], { nodes: ['n4'] })).to.have.length(0);
  });

  it('is nothing else', async () => {
    writeFileSync(path('empty'), '');
    writeFileSync(path('other'), 'text\n');
    writeFileSync(path('damaged'), 'chorale flight 1');
    expect(await refusal('empty')).to.match(/is not a log: it is empty/);
    expect(await refusal('other')).to.match(/is not a log; name a recording/);
    expect(await refusal('damaged')).to.match(/nothing of it can be replayed/);
    expect(await refusal('missing')).to.match(/missing cannot be read: ENOENT/);
    expect(await refusal('.')).to.match(/it is not a file/);
  });
});
