// @needs cc valgrind
// @cpus 1
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { RUN_SEED, SLICE } from '../../support/effort.js';

const CHECKOUT = fileURLToPath(new URL('../../../', import.meta.url));
const FOLDER = 'spec-tests/plugins/ais/native';
/** The start of a report of any of these tools. */
const FOUND = /==\d+==|Sanitizer|runtime error/;
/** A slice has the rows whose number ends in one digit, from the tables of two services. */
const SERVICES = ['amf', 'ckpt', 'clm', 'evt', 'lck', 'msg', 'tmr'];
const SLICE_SUITES = [0, 3].map((step) => `${SERVICES[(RUN_SEED + step) % SERVICES.length]}.lab.ts`);
const SLICE_ROWS = ['--grep', `[A-Z]-\\d${1 + (RUN_SEED % 9)}[:,]`];

/** The rows of all tables with the C libraries, under tools that find data races and memory errors. */
describe('the C libraries', function () {
  this.timeout(1_200_000);

  for (const [check, name] of [
    ['thread', 'the thread sanitizer'],
    ['valgrind', 'valgrind'],
  ] as const) {
    it(`pass their rows under ${name}`, () => {
      // Mocha within Mocha is none of its workers.
      const env = { ...process.env, CHORALE_C_CHECK: check, CHORALE_LONG_TESTS: '', MOCHA_WORKER_ID: undefined };
      const suites = SLICE
        ? SLICE_SUITES
        : readdirSync(join(CHECKOUT, FOLDER)).filter((name) => /\.(test|sim|lab)\.ts$/.test(name));
      const words = [
        'node_modules/mocha/bin/mocha.js',
        ...suites.map((name) => join(FOLDER, name)),
        ...(SLICE ? SLICE_ROWS : []),
      ];
      const limits = { maxBuffer: 2 ** 28, timeout: 1_000_000 };
      const { status, stdout, stderr } = spawnSync(process.execPath, words, {
        cwd: CHECKOUT,
        env,
        encoding: 'utf8',
        ...limits,
      });
      const text = stdout + stderr;
      expect(status, text.slice(-20_000)).to.equal(0);
      expect(text)
        .to.match(/\b[1-9]\d* passing/)
        .and.not.match(FOUND);
    });
  }
});
