import { relative } from 'node:path';

/** The process title shows what each Mocha worker is running, which identifies one that hangs. */
export const mochaHooks = {
  beforeEach(this: Mocha.Context): void {
    process.title = relative(process.cwd(), this.currentTest!.file!);
  },
};

// Node.js waits for all file operations before it exits, even those that hang on a pipe or a dead disk, and Mocha would wait for it.
if (process.env['MOCHA_WORKER_ID'] !== undefined) process.once('exit', () => process.kill(process.pid, 'SIGKILL'));
