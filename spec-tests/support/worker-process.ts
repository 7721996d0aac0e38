import { relative } from 'node:path';
import { LONG, SLICE } from './effort.js';

/** The process title shows what each Mocha worker is running, which identifies one that hangs. */
export const mochaHooks = {
  beforeEach(this: Mocha.Context): void {
    process.title = relative(process.cwd(), this.currentTest!.file!);
  },
};

// Node.js reads these certificates at every start, which adds 0.05 s to each of thousands of programs. Only the long tests download.
if (!LONG && !SLICE) delete process.env['NODE_EXTRA_CA_CERTS'];

// Node.js waits for all file operations before it exits, even those that hang on a pipe or a dead disk, and Mocha would wait for it.
if (process.env['MOCHA_WORKER_ID'] !== undefined) process.once('exit', () => process.kill(process.pid, 'SIGKILL'));
