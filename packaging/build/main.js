/**
 * Builds dist/: `npm run build:ts`.
 *   --no-check    does not check the types
 *   --product     the same, and leaves out the tests and the benchmarks; used by `npm ci` and `npm pack`
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { writeLicences } from './licences.js';
import { beginBuild, correctOutputTimes, isBuildCurrent } from './stamp.cjs';

/** By its path, because TypeScript 6 has a command of the same name. */
const COMPILER = 'node_modules/typescript-native/bin/tsc';
/** The compiler and esbuild are Go programs, and by default spend much of their time collecting garbage. */
const env = { GOGC: '400', GOMEMLIMIT: '1500MiB', ...process.env };

class StepError extends Error {}

function node(...args) {
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit', env });
  if (status !== 0) throw new StepError(`The build has failed in: node ${args.join(' ')}`);
}

/** The compiler keeps the output of a deleted source, and a test could still load it. */
function removeOrphans() {
  for (const file of readdirSync('dist', { recursive: true })) {
    const [, module] = /^(.*)\.d\.ts$/.exec(file) ?? [];
    if (module === undefined || existsSync(`${module}.ts`)) continue;
    for (const extension of ['d.ts', 'js', 'js.map']) rmSync(`dist/${module}.${extension}`, { force: true });
  }
}

function copyPages() {
  const pages = ['examples', 'plugins'].flatMap((folder) =>
    readdirSync(folder).map((name) => `${folder}/${name}/page.js`),
  );
  for (const path of ['core/daemon/monitoring/http/page', ...pages.filter(existsSync)])
    cpSync(path, `dist/${path}`, { recursive: true });
}

function build({ product, 'no-check': noCheck = product }) {
  // Some versions of npm run `prepare` for `npm pack --ignore-scripts`, which tests call while others use the build.
  if (product && isBuildCurrent('.')) return;
  const markComplete = beginBuild('.');
  node('--import', 'tsx', 'packaging/generate/main.ts');
  const compilerBeganMs = Date.now();
  node(
    COMPILER,
    '-p',
    product ? 'tsconfig.product.json' : 'tsconfig.json',
    '--checkers',
    '2',
    ...(noCheck ? ['--noCheck'] : []),
  );
  removeOrphans();
  if (!product) correctOutputTimes('.', compilerBeganMs);
  copyPages();
  node('esbuild.config.js', ...(product ? ['--product'] : []));
  writeLicences();
  for (const command of ['chorale', 'choraled']) chmodSync(`dist/core/cli/${command}.js`, 0o755);
  node('dist/packaging/man/write.js');
  if (!product) markComplete();
}

process.chdir(join(import.meta.dirname, '../..'));
try {
  build(parseArgs({ options: { product: { type: 'boolean' }, 'no-check': { type: 'boolean' } } }).values);
} catch (error) {
  console.error(error instanceof StepError ? error.message : error);
  process.exitCode = 1;
}
