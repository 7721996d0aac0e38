/** Starts a node's threads and child processes: from their bundles in a build, and in a daemon from the files that it holds. */
import { fork, spawn, type ChildProcess, type ForkOptions } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { OWN_LINKS, heldFiles, heldProgram, publicLinks, type HeldFiles } from '../../platform/held-files.js';
import { HAS_BUNDLES } from './load.js';

const VARIABLE = 'CHORALE_HELD_FILES';

/**
 * Runs the CommonJS bundle `file` from the files `held`. Node.js cannot start from a link in /proc whose file is deleted, so this text is
 * evaluated. That defines globals which an ES module must not see.
 */
const RUN = [
  'for (const name of ["module", "exports", "require", "__filename", "__dirname"]) delete globalThis[name];',
  'const main = Object.assign(new (process.getBuiltinModule("module"))(file), { filename: file, held });',
  'main._compile(process.getBuiltinModule("fs").readFileSync(`${held.links}/${held.descriptors[file]}`, "utf8"), file);',
].join(' ');
const RUN_PROCESS = `{ const [file, held] = [process.argv[1], JSON.parse(process.env.${VARIABLE})]; delete process.env.${VARIABLE}; process.execArgv.length -= 2; ${RUN} }`;

type ProcessOptions = ForkOptions & {
  readonly execArgv: string[];
  readonly stdio: Extract<ForkOptions['stdio'], unknown[]>;
};

/**
 * The bundle that esbuild.config.js writes for an entry. It is CommonJS, because `import` reads modules
 * through libuv's pool, which plugins or the program around an embedded node may occupy.
 */
const bundleOf = (main: URL): string =>
  HAS_BUNDLES ? fileURLToPath(main).replace(/\.js$/, '.bundle.cjs') : fileURLToPath(main);

export function startThread(main: URL, options: WorkerOptions): Worker {
  const [file, held] = [bundleOf(main), heldFiles()];
  if (held === undefined) return new Worker(file, options);
  return new Worker(`{ const [file, held] = ${JSON.stringify([file, held])}; ${RUN} }`, { ...options, eval: true });
}

/** As `fork`. The child inherits the descriptors, because it may outlive the daemon. Node.js closes them for the child's own children. */
export function startProcess(main: URL, args: readonly string[], options: ProcessOptions): ChildProcess {
  const [file, held] = [bundleOf(main), heldFiles()];
  if (held === undefined) return fork(file, args, options);
  const stdio = [...options.stdio];
  const inherited = Object.entries(held.descriptors).map(([path, descriptor]) => [path, stdio.push(descriptor) - 1]);
  const command = commandOf(file, args, { ...held, links: OWN_LINKS, descriptors: Object.fromEntries(inherited) });
  const env = { ...process.env, ...command.environment };
  return spawn(command.program, [...options.execArgv, ...command.arguments], { ...options, stdio, env });
}

/** The command by which another process runs an entry from this daemon's files. */
export function heldCommand(main: URL, args: readonly string[]) {
  return commandOf(bundleOf(main), args, { ...heldFiles()!, links: publicLinks() });
}

function commandOf(file: string, args: readonly string[], held: HeldFiles) {
  return {
    program: heldProgram(process.execPath),
    arguments: ['--eval', RUN_PROCESS, file, ...args],
    environment: { [VARIABLE]: JSON.stringify(held) },
  };
}
