import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';

const SERVER = join(import.meta.dirname, '../../dist/examples/ipc-c/main.js');

describe('the C client of chorale/ipc', () => {
  let directory: string;
  let server: ChildProcess | undefined;
  const run = (socket: string, text: string): Promise<string> =>
    new Promise((resolve) =>
      execFile(join(directory, 'client'), [join(directory, socket), text], (error, out, err) =>
        resolve(`${error?.code ?? 0} ${out}${err}`),
      ),
    );

  before(async function () {
    directory = mkdtempSync(join(tmpdir(), 'ipc-c-'));
    if (!existsSync('/usr/include/qb/qbipcc.h')) this.skip();
    const source = join(import.meta.dirname, 'client.c');
    execFileSync('cc', ['-Wall', '-Wextra', '-Werror', source, '-lqb', '-o', join(directory, 'client')]);
    server = spawn(process.execPath, [SERVER, join(directory, 's')], { stdio: ['ignore', 'pipe', 'inherit'] });
    // A server that cannot start ends its output instead.
    await once(server.stdout!, 'readable');
    expect(server.stdout!.read(), "the server's first line").to.not.equal(null);
    server.stdout!.resume();
  });
  after(async () => {
    if (server?.kill()) await once(server, 'close');
    rmSync(directory, { recursive: true });
  });

  it('gets a response and an event', async () => {
    for (const name of ['report.pdf', 'x'.repeat(100_000)])
      expect(await run('s', name)).to.equal(`0 response: accepted\nevent: printing ${name}\n`);
  });

  it("gets the handler's error, and that of a missing server", async () => {
    expect(await run('s', '')).to.equal('1 refused: name a document\n');
    expect(await run('none', 'x')).to.match(/^1 cannot connect: /);
  });
});
