import { existsSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execFileSync } from '../support/commands.js';

const CHECKOUT = fileURLToPath(new URL('../../', import.meta.url));
const BUILD_TIMEOUT_MS = 900_000;

/** The path of a release's `choraled`. It is built from git's history once, and kept in the temporary directory. */
export function releasedDaemon(commit: string): string {
  const cache = join(tmpdir(), `chorale-release-${commit}-node${process.versions.modules}`);
  if (!existsSync(cache)) build(commit, cache);
  // Another checkout may have built it, and may be gone.
  rmSync(join(cache, 'node_modules'), { force: true });
  symlinkSync(join(CHECKOUT, 'node_modules'), join(cache, 'node_modules'));
  return join(cache, 'dist/core/cli/choraled.js');
}

function build(commit: string, cache: string): void {
  const directory = mkdtempSync(`${cache}-`);
  const nodePrefix = join(dirname(process.execPath), '..');
  // Without this, node-gyp downloads the headers.
  const headers = existsSync(join(nodePrefix, 'include/node')) && { npm_config_nodedir: nodePrefix };
  const run = (program: string, ...words: string[]): unknown =>
    execFileSync(program, words, { cwd: directory, env: { ...headers, ...process.env }, timeout: BUILD_TIMEOUT_MS });
  try {
    run('git', '-C', CHECKOUT, 'archive', '--output', join(directory, 'sources.tar'), commit);
    // The build bundles a benchmark, and the benchmarks import from the tests.
    run('tar', '-xf', 'sources.tar');
    symlinkSync(join(CHECKOUT, 'node_modules'), join(directory, 'node_modules'));
    run('npm', 'run', 'build');
    renameSync(directory, cache);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
