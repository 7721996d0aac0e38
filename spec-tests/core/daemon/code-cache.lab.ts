import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync } from '../../support/commands.js';
import { programFile } from '../../support/program-file.js';

const PROGRAM = fileURLToPath(new URL('code-cache-user.ts', import.meta.url));

describe("the code cache of the daemon's bundle", function () {
  this.timeout(20_000);
  let folder: string;
  let script: string;

  /** In a process of its own, because V8 also caches scripts in memory. */
  const run = (command: 'write' | 'run', ...options: readonly string[]): string => {
    const node = [...options, ...programFile(PROGRAM), command, script];
    return execFileSync(process.execPath, node, { encoding: 'utf8' }).trim();
  };

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'chorale-code-cache-'));
    script = join(folder, 'script.js');
    writeFileSync(script, "(() => 'old')()");
    run('write');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('is used by the Node.js that wrote it, and not with other V8 flags', () => {
    expect(run('run')).to.equal('old from the cache');
    expect(run('run', '--no-flush-bytecode')).to.equal('old from the source');
  });

  it('is ignored by another version of Node.js with the same V8', () => {
    const as = (version: string): string =>
      `--import=data:text/javascript,Object.defineProperty(process, 'version', { value: '${version}' })`;
    expect(run('run', as(process.version))).to.equal('old from the cache');
    expect(run('run', as('v20.0.0'))).to.equal('old from the source');
  });

  it('is ignored for another source of the same length', () => {
    writeFileSync(script, "(() => 'new')()");
    expect(run('run')).to.equal('new from the source');
  });

  it('is ignored if it is damaged, empty or missing', () => {
    const cache = `${script}.cache`;
    const bytes = readFileSync(cache);
    bytes.write('bad', bytes.indexOf('old'));
    for (const damage of [() => writeFileSync(cache, bytes), () => writeFileSync(cache, ''), () => rmSync(cache)]) {
      damage();
      expect(run('run')).to.equal('old from the source');
    }
  });
});
