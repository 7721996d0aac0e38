import { readFileSync, writeFileSync } from 'node:fs';
import { digestOfSources } from '../support/sources-digest.js';

/** What the long tests are about: the protocol, the simulator, the drivers and the benchmarks. The package has a check of its own. */
const SOURCES = {
  tests: ['bench', 'core/knet', 'core/net', 'core/sim', 'core/sync', 'core/totem', 'native/src'],
  package: [
    'package.json',
    'package-lock.json',
    'tsconfig.json',
    'esbuild.config.js',
    'native/binding.gyp',
    'native/build.js',
    '.ci/package',
    ...['build', 'control', 'default', 'postinst', 'postrm', 'prerm', 'uidgid'].map((name) => `docs/debian/${name}`),
    ...['changing-a-cluster.md', 'installing.md', 'lost-quorum.md'].map((name) => `docs/${name}`),
    'docs/systemd/choraled.service',
  ],
};
/** These sources when all long tests passed last: `--write` says that they did. With a name the exit code 1 says that one has changed. */
const FILE = new URL('./covered.json', import.meta.url);

const [what] = process.argv.slice(2);
if (what === '--write') {
  const digests = { tests: digestOfSources(SOURCES.tests), package: digestOfSources(SOURCES.package) };
  writeFileSync(FILE, `${JSON.stringify(digests, undefined, 2)}\n`);
} else if (what === 'tests' || what === 'package') {
  const covered = JSON.parse(readFileSync(FILE, 'utf8')) as Partial<Record<keyof typeof SOURCES, string>>;
  if (covered[what] !== digestOfSources(SOURCES[what])) process.exitCode = 1;
} else throw new Error('covered.ts --write | tests | package');
