import { cpSync, existsSync, readFileSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { execFileSync } from '../../support/commands.js';
import { builtOnce, withLock } from '../../support/build-cache.js';
import { CHECKOUT } from '../../support/program-file.js';

const BUILD_TIMEOUT_MS = 900_000;

const cacheOf = (commit: string): string => join(tmpdir(), `chorale-release-${commit}-node${process.versions.modules}`);

/** The path of a release's `choraled`. It is built from git's history once, and kept in the temporary directory. */
export function releasedDaemon(commit: string): string {
  const cache = builtOnce(cacheOf(commit), (directory) => build(commit, directory));
  const link = join(cache, 'node_modules');
  // The checkout that built it may be gone. A link that works stays, since running daemons load through it.
  if (!existsSync(link)) {
    withLock(cache, () => {
      if (existsSync(link)) return;
      rmSync(link, { force: true });
      symlinkSync(join(CHECKOUT, 'node_modules'), link);
    });
  }
  return join(cache, 'dist/core/cli/choraled.js');
}

/** The path of a release's client library, which it exports as `chorale`. */
export function releasedLibrary(commit: string): string {
  return libraryOf(join(releasedDaemon(commit), '../../../..'));
}

export function libraryOf(checkout: string): string {
  const { exports } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as {
    exports: { '.': { default: string } };
  };
  return resolve(checkout, exports['.'].default);
}

/** Builds these releases before the suite's tests, whose time limits do not cover the minutes that this takes. */
export function needsReleases(...commits: string[]): void {
  before('build the releases', function () {
    this.timeout(0);
    for (const commit of commits) releasedDaemon(commit);
  });
}

/** The path of a release's Debian package, made by that release's own script, and kept like its daemon. */
export function releasedPackage(commit: string): string {
  return builtOnce(`${cacheOf(commit)}.deb`, (directory) => buildPackage(commit, directory));
}

function buildPackage(commit: string, directory: string): string {
  releasedDaemon(commit);
  const env = { ...process.env, DPKG_DEB_COMPRESSOR_TYPE: 'none' };
  const run = (cwd: string, program: string, ...words: string[]): string =>
    execFileSync(program, words, { cwd, env, encoding: 'utf8', timeout: BUILD_TIMEOUT_MS }).trim();
  // The script needs the release's own dependencies inside the checkout, where the built release has only a link to today's.
  for (const path of ['package.json', 'package-lock.json', 'CHANGELOG.md', 'packaging'])
    cpSync(join(cacheOf(commit), path), join(directory, path), { recursive: true });
  run(directory, 'npm', 'ci', '--omit=dev', '--ignore-scripts', '--no-audit');
  const tarball = run(cacheOf(commit), 'npm', 'pack', '--ignore-scripts', '--silent', '--pack-destination', directory);
  // As today's script does, for a Node.js that is installed without its licence.
  run(directory, 'sed', '-i', 's#copyright}} #&/usr/share/doc/nodejs/LICENSE #', 'packaging/debian/build');
  run(directory, 'packaging/debian/build', tarball);
  const name = readdirSync(directory).find((each) => each.endsWith('.deb'))!;
  return join(directory, name);
}

function build(commit: string, directory: string): string {
  const nodePrefix = join(dirname(process.execPath), '..');
  // Without this, node-gyp downloads the headers.
  const headers = existsSync(join(nodePrefix, 'include/node')) && { npm_config_nodedir: nodePrefix };
  const run = (program: string, ...words: string[]): unknown =>
    execFileSync(program, words, { cwd: directory, env: { ...headers, ...process.env }, timeout: BUILD_TIMEOUT_MS });
  run('git', '-C', CHECKOUT, 'archive', '--output', join(directory, 'sources.tar'), commit);
  // The build bundles a benchmark, and the benchmarks import from the tests.
  run('tar', '-xf', 'sources.tar');
  symlinkSync(join(CHECKOUT, 'node_modules'), join(directory, 'node_modules'));
  // A release is built with today's dependencies, and @noble/hashes 2 exports its modules only with their extension.
  const cipher = 'core/platform/node-cipher.ts';
  if (existsSync(join(directory, cipher))) run('sed', '-i', "s#hashes/blake2'#hashes/blake2.js'#", cipher);
  // Its types were checked against its own dependencies, of which some are no longer installed.
  run('sed', '-i', 's#tsc -p#node_modules/typescript-native/bin/tsc --noCheck -p#', 'package.json');
  run('sed', '-i', 's#build/main.js"#build/main.js --no-check"#', 'package.json');
  run('npm', 'run', 'build');
  return directory;
}
