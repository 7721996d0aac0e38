// @slow
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { ExampleProcess } from '../../spec-tests/support/example-run.js';
import { readmeCommand } from '../../spec-tests/support/program-file.js';

describe('the README of the outbox', function () {
  this.timeout(180_000);
  const started: ExampleProcess[] = [];
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'outbox-'))));
  after(async () => {
    for (const one of started.reverse()) await one.end('SIGINT');
    rmSync(directory, { recursive: true });
  });

  function start(command: string): ExampleProcess {
    const env = { ...process.env, CHORALE_RUN_DIR: directory, TMPDIR: directory };
    const cwd = resolve(import.meta.dirname, '../..');
    started.push(new ExampleProcess(spawn(process.execPath, readmeCommand(command.replaceAll("'", '')), { cwd, env })));
    return started.at(-1)!;
  }

  it('does what it says', async () => {
    const readme = readFileSync(join(import.meta.dirname, 'README.md'), 'utf8');
    const [dev, place, keys, main, shipped] = readme.match(/^(npx|node) .*/gm)!.map((line) => line.split(/ +# /));
    const node = start(dev![0]!);
    await node.says(/is ready/);
    for (const [command, output] of [place!, keys!]) expect(await start(command!).output()).to.equal(output);
    start(main![0]!);
    await node.says(/orders.ship on node 1: shipped order 1/);
    // The line is logged before the change is committed, and a later change waits for that.
    await start('npx chorale service call orders queued 0').output();
    expect(await start(shipped![0]!).output()).to.equal(shipped![1]);
  });
});
