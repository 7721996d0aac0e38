// @cpus 1
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { RUN_SEED } from '../../../support/effort.js';
import { builtFrom, contentsOf } from '../../../support/build-cache.js';

const CHECKOUT = fileURLToPath(new URL('../../../../', import.meta.url));
const OTHER_ADDON = join(CHECKOUT, 'spec-tests/support/other-addon.cjs');
const STRAY_WRITES = join(CHECKOUT, 'spec-tests/core/daemon/ipc/libqb/stray-writes.ts');
const SEED = `${RUN_SEED}`;

/**
 * The suites that use the addon, with one that watches its memory (address and undefined-behaviour sanitizers), and stray writes into
 * every word that a client and the daemon share.
 */
describe('the addon under sanitizers', () => {
  let env: NodeJS.ProcessEnv;

  before(() => {
    const library = (name: string): string => run('gcc', [`-print-file-name=${name}`]).text.trim();
    env = {
      ...process.env,
      CHORALE_TEST_ADDON: sanitizedAddon(),
      NODE_OPTIONS: `--require=${OTHER_ADDON}`,
      LD_PRELOAD: `${library('libasan.so')}:${library('libubsan.so')}`,
      // Node keeps memory until its end, and SIGBUS is the addon's own matter.
      ASAN_OPTIONS: 'detect_leaks=0:handle_sigbus=0',
    };
  });

  it('keeps to its memory in all suites of sockets and of shared memory', () => {
    const words = [
      '--no-config',
      '--import=tsx',
      '--timeout=600000',
      // That test measures glibc's allocator, which the address sanitizer replaces.
      '--invert',
      '--fgrep=return the memory that an ended worker thread has freed',
      'spec-tests/core/totem/net/*.{test,sim,lab}.ts',
      'spec-tests/core/totem/knet/runs.lab.ts',
      'spec-tests/core/daemon/log/syslog-sink.test.ts',
      'spec-tests/core/replication/storage/{directory-disk,own-threads}.test.ts',
      'spec-tests/core/daemon/ipc/libqb/*.{test,sim,lab}.ts',
    ];
    const { status, text } = run(process.execPath, ['node_modules/mocha/bin/mocha.js', ...words], env);
    expect(status, text.slice(-20_000)).to.equal(0);
    expect(text)
      .to.match(/\d+ passing/)
      .and.not.match(/Sanitizer|runtime error/);
  });

  for (const writer of ['client', 'daemon']) {
    it(`survives a ${writer} that writes to every word of the memory it shares`, () => {
      const { status, text } = run(process.execPath, ['--import=tsx', STRAY_WRITES, writer, SEED], env);
      expect(status, `CHORALE_SEED=${SEED}: ${text.slice(-20_000)}`).to.equal(0);
      expect(text)
        .to.match(/^\{"words":\d{5}/m)
        .and.not.match(/Sanitizer|runtime error/);
    });
  }
});

function sanitizedAddon(): string {
  const sources = ['binding.gyp', 'build.js', 'direct', 'src'].map((name) => `native/${name}`).concat('package.json');
  const files = [...sources, 'package-lock.json'].flatMap((path) => contentsOf(join(CHECKOUT, path)));
  const built = builtFrom('sanitized-addon', [process.version, run('gcc', ['--version']).text, ...files], (folder) => {
    for (const path of sources) cpSync(join(CHECKOUT, path), join(folder, path), { recursive: true });
    cpSync(join(CHECKOUT, 'node_modules/node-addon-api'), join(folder, 'node_modules/node-addon-api'), {
      recursive: true,
    });
    const { status, text } = run(process.execPath, [join(folder, 'native/build.js')], {
      ...process.env,
      GYP_DEFINES: 'sanitize=1',
    });
    expect(status, text).to.equal(0);
    return folder;
  });
  return join(built, 'native/build/Release/chorale.node');
}

function run(command: string, words: string[], env = process.env): { status: number | null; text: string } {
  const { status, stdout, stderr } = spawnSync(command, words, {
    cwd: CHECKOUT,
    env,
    encoding: 'utf8',
    maxBuffer: 1e9,
  });
  return { status, text: stdout + stderr };
}
