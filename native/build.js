// Builds the addon with the node-gyp that npm brings: `npm run build:native`, or `chorale build-addon`.
//   --cross       for the other architecture, if its cross compiler is installed; used by `npm pack`. `npm publish` requires it
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const HERE = dirname(fileURLToPath(import.meta.url));
/** The cross compiler prefix of each architecture. */
const COMPILERS = { x64: 'x86_64-linux-gnu-', arm64: 'aarch64-linux-gnu-' };
const NEEDS = `Building it needs a C++17 compiler, make and Python 3 (Debian: apt-get install g++ make python3; Alpine: apk add \
g++ make python3 linux-headers), and the headers of Node.js ${process.version}: beside the program (include/node), where \
npm_config_nodedir says, or from nodejs.org.`;

/** A checkout has sources in TypeScript. */
const IS_CHECKOUT = existsSync(join(HERE, '../core/base'));

const nodePrefix = join(dirname(process.execPath), '..');

/** The folder whose include/node has the headers of the running Node.js. Without it node-gyp downloads them. */
function headersBesideNode() {
  if (process.env.npm_config_nodedir) return undefined;
  const version = join(nodePrefix, 'include/node/node_version.h');
  if (!existsSync(version)) return undefined;
  const major = /^#define NODE_MAJOR_VERSION (\d+)$/m.exec(readFileSync(version, 'utf8'))?.[1];
  return major === process.versions.node.split('.')[0] ? nodePrefix : undefined;
}

/** npm passes its node-gyp to scripts. Otherwise the one in the npm beside Node.js is used, or the one on the PATH. */
function nodeGyp() {
  const besideNode = join(nodePrefix, 'lib/node_modules/npm/node_modules/node-gyp/bin/node-gyp.js');
  const script = [process.env.npm_config_node_gyp, besideNode].find((path) => path && existsSync(path));
  return script ? [process.execPath, script] : ['node-gyp'];
}

/** Compiles in `folder` and copies the result to prebuilt/. Returns an error message, or undefined. */
function build(folder, arch, compilers = {}) {
  const env = { ...process.env, ...compilers };
  // Other compilers and C libraries raise other warnings (musl's CMSG_NXTHDR), which must not fail a user's build.
  if (IS_CHECKOUT) env.CXXFLAGS = `${env.CXXFLAGS ?? ''} -Werror`;
  const headers = headersBesideNode();
  // A Node.js with a shared libuv, as from conda-forge, has uv.h outside include/node.
  if (headers && !existsSync(join(headers, 'include/node/uv.h')))
    env.CXXFLAGS = `${env.CXXFLAGS ?? ''} -idirafter "${join(headers, 'include')}"`;
  const [program, ...words] = [...nodeGyp(), 'configure', 'build', '-C', folder, '--jobs=max', '--loglevel=error'];
  if (arch !== process.arch) words.push(`--arch=${arch}`);
  if (headers) words.push(`--nodedir=${headers}`);
  const { status, error } = spawnSync(program, words, { stdio: 'inherit', env });
  if (error) return 'There is no node-gyp: it comes with npm; install that, or node-gyp itself.';
  if (status !== 0) return `The native addon for ${arch} was not built. ${NEEDS}`;
  mkdirSync(join(HERE, 'prebuilt'), { recursive: true });
  for (const [suffix, built] of Object.entries({ node: 'chorale.node', subreaper: 'chorale-subreaper' })) {
    const prebuilt = join(HERE, `prebuilt/linux-${arch}.${suffix}`);
    // The old file may be running, or be a hard link into the store of pnpm.
    rmSync(prebuilt, { force: true });
    copyFileSync(join(folder, 'build/Release', built), prebuilt);
  }
  return undefined;
}

/** Builds for another architecture, in a separate folder. */
function crossBuild(arch) {
  const compilers = COMPILERS[arch];
  if (spawnSync(`${compilers}g++`, ['--version']).status !== 0) {
    const lack = `There is no ${compilers}g++ here (Debian: apt-get install g++-${compilers.slice(0, -1).replace('_', '-')})`;
    if (process.env.npm_command === 'publish') return `${lack}, and a published package needs the addon for ${arch}.`;
    console.warn(`${lack}: on ${arch} this package will need a compiler where it is installed.`);
    return undefined;
  }
  const folder = join(HERE, 'build', arch);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const name of ['binding.gyp', 'direct', 'src']) symlinkSync(join(HERE, name), join(folder, name));
  return build(folder, arch, { CC: `${compilers}gcc`, CXX: `${compilers}g++` });
}

/** Returns an error message, or undefined on success. */
function run() {
  if (process.argv.includes('--cross')) {
    const others = Object.keys(COMPILERS).filter((arch) => arch !== process.arch);
    return others.map(crossBuild).find((wrong) => wrong);
  }
  if (process.platform === 'linux' && process.arch in COMPILERS) return build(HERE, process.arch);
  console.warn(`The native addon is for Linux on x86-64 and arm64, so this build lacks it: see docs/reference/node/installation.md.`);
  return undefined;
}

const wrong = run();
if (wrong) console.error(wrong);
process.exitCode = wrong ? 1 : 0;
