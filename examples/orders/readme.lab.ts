import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../core/platform/free-port.js';
import { ExampleProcess } from '../../spec-tests/support/example-run.js';
import { readmeCommand } from '../../spec-tests/support/program-file.js';
import { eventually } from '../../spec-tests/support/wait.js';

describe('the README of the order service', function () {
  this.timeout(180_000);
  const started: ExampleProcess[] = [];
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'orders-'))));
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
    const text = readme.replaceAll('8402', String(await freePort(['127.0.0.1'])));
    const [main, dev, place, revenue] = text.match(/^(npx|node) .*/gm)!.map((line) => line.split(/ +# /));
    const api = start(main![0]!);
    await Promise.all([api.says(/is at/), start(dev![0]!).says(/is ready/)]);
    expect(await start(place![0]!).output()).to.equal(place![1]);
    await api.says(/r1: 1999 cents for order A1/);
    await eventually('the revenue', async () => (await start(revenue![0]!).output()) === revenue![1]);
  });
});
