import { relative } from 'node:path';
import * as fc from 'fast-check';
import { LONG, RUN_SEED, SLICE } from './effort.js';
import { measureFile } from './file-times.js';

fc.configureGlobal({ seed: RUN_SEED });

const [PART, PARTS] = (process.env['CHORALE_PART'] ?? '1/1').split('/').map(Number) as [number, number];
// A test may run Mocha itself.
delete process.env['CHORALE_PART'];

export const mochaHooks = {
  /** Part K of N of a file consists of every Nth test. */
  beforeAll(this: Mocha.Context): void {
    // Tests that run alone form units of their own, each of which must get its share.
    const counts = { alone: 0, shared: 0 };
    const indexOf = (test: Mocha.Test): number => counts[test.fullTitle().includes('@alone') ? 'alone' : 'shared']++;
    const keepPart = (suite: Mocha.Suite): void => {
      suite.tests = suite.tests.filter((test) => indexOf(test) % PARTS === PART - 1);
      suite.suites.forEach(keepPart);
    };
    keepPart(this.test!.parent!);
  },

  /** The process title shows what each Mocha worker is running, which identifies one that hangs. */
  beforeEach(this: Mocha.Context): void {
    process.title = relative(process.cwd(), this.currentTest!.file!);
    // Simulations get only the CPU time that the other tests leave. `.ci/run` and the long tests limit their total.
    if (process.env['CHORALE_TIERS'] === 'sim') this.currentTest!.timeout(0);
  },

  afterAll: measureFile,
};

// Node.js reads these certificates at every start, which adds 0.05 s to each of thousands of programs. Only the long tests download.
if (!LONG && !SLICE) delete process.env['NODE_EXTRA_CA_CERTS'];

// Node.js waits for all file operations before it exits, even those that hang on a pipe or a dead disk, and Mocha would wait for it.
if (process.env['MOCHA_WORKER_ID'] !== undefined) process.once('exit', () => process.kill(process.pid, 'SIGKILL'));
