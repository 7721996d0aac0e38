import { expect } from 'chai';
import { transform } from 'esbuild';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { createDaemonNode, type Daemon } from '../../../core/roles/compose.js';
import { thisHost } from '../../../core/daemon/config/host.js';
import { loadConfig } from '../../../core/daemon/config/load.js';
import { createLogging } from '../../../core/daemon/log/logging.js';
import { reservePort } from '../../../core/platform/free-port.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const DOCS = readFileSync(join(ROOT, 'docs/reference/libraries/clients.md'), 'utf8');
const run = promisify(execFile);

/** Each program of the page, with what it prints. */
const examples = [...DOCS.matchAll(/^## (\S+)\n[^]*?```ts\n([^]*?)```\n\n```text\n([^]*?)```/gm)].map(
  ([, name, program, output]) => ({ name: name!, program: program!, output: output! }),
);
/** Other pages that begin with such a program. */
const firstExamples = ['libraries/cluster-map', 'client/locks', 'client/queues'].map((page) => {
  const text = readFileSync(join(ROOT, `docs/reference/${page}.md`), 'utf8');
  const [, program, output] = /```[jt]s\n([^]*?)```\n\n```text\n([^]*?)```/.exec(text)!;
  return { name: `${page}.md`, program: program!, output: output! };
});

describe('docs/reference/libraries/clients.md', () => {
  let directory: string;
  let daemon: Daemon;

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-docs-'));
    mkdirSync(join(directory, 'state'));
    const file = join(directory, 'node.conf');
    const lines = [
      `totem {\n version: 2\n transport: udpu\n interface {\n  mcastport: ${reservePort()}\n }\n}`,
      'nodelist {\n node {\n  nodeid: 1\n  name: n1\n  ring0_addr: 127.0.0.1\n }\n}',
      'quorum {\n provider: corosync_votequorum\n}',
      `system {\n state_dir: ${join(directory, 'state')}\n}`,
      'logging {\n to_stderr: no\n to_syslog: no\n}',
    ];
    writeFileSync(file, lines.join('\n'));
    const { config } = await loadConfig(file, thisHost('n1'));
    const logging = createLogging(config.logging, { program: 'choraled', hostname: 'test', pid: process.pid });
    daemon = await createDaemonNode({ config, logging, socketPath: join(directory, 'choraled.sock') });
    await new Promise<void>((done) => daemon.node.onSynchronized(() => done()));
  });
  after(async () => {
    await daemon.leave();
    rmSync(directory, { recursive: true });
  });

  it('has an example of every client', () => {
    const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      exports: Record<string, unknown>;
    };
    const names = ['cpg', 'quorum', 'votequorum', 'cfg', 'cmap', 'evs', 'confdb', 'sam'];
    expect(examples.map(({ name }) => name)).to.deep.equal(names.map((name) => `chorale/${name}`));
    expect(Object.keys(manifest.exports)).to.include.members(names.map((name) => `./${name}`));
  });

  for (const { name, program, output } of [...examples, ...firstExamples]) {
    it(`shows what the example of ${name} prints`, async () => {
      const file = join(ROOT, `.docs-${process.pid}-${name.replace(/\W/g, '-')}.mjs`);
      // As a user's program does, it imports the clients from dist/.
      writeFileSync(file, (await transform(program, { loader: 'ts', target: 'node26' })).code);
      try {
        const env = { ...process.env, CHORALE_RUN_DIR: directory, NO_COLOR: '1' };
        const { stdout } = await run(process.execPath, [file], { cwd: ROOT, env, timeout: 60_000 });
        expect(stdout).to.equal(output);
      } finally {
        rmSync(file);
      }
    });
  }
});
