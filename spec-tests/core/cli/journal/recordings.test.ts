import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { readLog, type LogEntry, type ReadLogOptions } from '../../../../core/cli/journal/index.js';
import { replay } from '../../../../core/cli/commands/replay.js';

/** Two nodes of version 0.1.0: node 2 comes, a program says something on node 1, node 2 leaves, node 1 leaves. */
describe('recordings of version 0.1.0', () => {
  let directory: string;
  let logs: string[];
  const notices: string[] = [];
  const read = async (options: ReadLogOptions = {}): Promise<LogEntry[]> => {
    const entries: LogEntry[] = [];
    for await (const entry of readLog(logs, { notice: (text) => notices.push(text), ...options })) entries.push(entry);
    return entries;
  };
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-recordings-'));
    logs = [1, 2].map((id) => {
      const path = join(directory, `n${id}`);
      writeFileSync(path, gunzipSync(readFileSync(new URL(`recording-0.1.0-n${id}.gz`, import.meta.url))));
      return path;
    });
  });
  after(() => rmSync(directory, { recursive: true }));

  it('say what happened, though this version would not do the same', async () => {
    const entries = await read({ subsystems: ['TOTEM', 'CPG', 'MAIN'], severity: 'info' });
    expect(notices).to.have.length(2);
    expect(notices[0]).to.match(/the node.s inputs and not its log/);
    const told = entries.map(({ nodeId, text }) => `${nodeId} ${text.replace(/\d{3,}/, 'N')}`);
    expect(told.filter((text) => /Ring 1.9|Process|leave/.test(text))).to.deep.equal([
      '2 Ring 1.9 is being formed. Members: 1 2',
      '1 Ring 1.9 is being formed. Members: 1 2',
      '1 Process N connects',
      '1 Process N disconnects',
      '2 The node is asked to leave',
      '1 The node is asked to leave',
    ]);
  });

  it('are opened by chorale replay to their end', async () => {
    const lines: string[] = [];
    const output = { out: (line: string) => void lines.push(line), err: () => undefined };
    const ended = await replay(logs[0]!, {}, output).catch((error: unknown) => String(error));
    expect(ended).to.match(/differs.*Replay it with the version of Chorale that recorded it/);
    const told = lines.filter((line) => line.includes('-- input: '));
    // The replay may differ at any input before the first ring.
    expect(told.find((line) => line.includes('Ring '))).to.match(/\[TOTEM\] Ring 1\.5 is being formed/);
    expect(told.at(-1)).to.match(/\[MAIN\] The node is asked to leave$/);
  });

  it('are read up to a time', async () => {
    const all = await read();
    const until = new Date(all[all.length >> 1]!.timeMs);
    const early = await read({ until });
    expect(early.length).to.be.greaterThan(0).and.lessThan(all.length);
    for (const { timeMs } of early) expect(timeMs).to.be.at.most(until.getTime());
  });
});
