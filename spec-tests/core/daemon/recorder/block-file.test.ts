import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { BlockFile } from '../../../../core/daemon/recorder/block-file.js';
import { MAGIC } from '../../../../core/daemon/recorder/format.js';

describe("a recording's file", () => {
  let directory: string;
  let path: string;
  const ignore = (): void => undefined;
  const append = (file: BlockFile, text: string): void => file.copy(Buffer.from(text), 0, text.length);

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-block-file-'));
    path = join(directory, 'recording');
  });
  afterEach(() => {
    mock.timers.reset();
    rmSync(directory, { recursive: true });
  });

  it('ends when the disk does not keep up; what calls it never waits', () => {
    mock.timers.enable({ apis: ['setInterval'] });
    const stops: string[] = [];
    const file = new BlockFile(path, 1e9, (reason) => stops.push(reason), ignore);
    const piece = new Uint8Array(100_000);
    for (let i = 0; i < 200; i++) file.copy(piece, 0, piece.length);
    expect(stops).to.deep.equal(['behind']);
    expect(file.bytes).to.be.lessThan(9e6);
    mock.timers.tick(2000);
    file.close();
    expect(statSync(path).size, 'nor does the exit').to.equal(MAGIC.length);
  });

  it('is complete if the process exits after a long stall of its event loop', () => {
    const file = new BlockFile(path, 1e9, ignore);
    append(file, 'first');
    file.flush();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100);
    append(file, 'last');
    file.close();
    expect(readFileSync(path, 'latin1')).to.match(/first.*last.*closed$/s);
  });

  for (const [what, waitedMs, isWritten] of [
    ['waits for a write whose result the event loop could not see yet', 1000, true],
    ['does not wait for a disk that hangs', 2000, false],
  ] as const)
    it(`${what}, when the process exits`, () => {
      mock.timers.enable({ apis: ['setInterval'] });
      const file = new BlockFile(path, 1e9, ignore, ignore);
      append(file, 'first');
      file.flush();
      mock.timers.tick(waitedMs);
      file.close();
      expect(readFileSync(path, 'latin1').includes('first')).to.equal(isWritten);
    });
});
