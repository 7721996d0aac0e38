import { relative } from 'node:path';
import Mocha from 'mocha';
import { RowReport } from '../plugins/ais/row-report.js';
import { LONG } from './effort.js';
import { FileTimes } from './file-times.js';

const { EVENT_HOOK_END, EVENT_RUN_END, EVENT_TEST_FAIL, EVENT_TEST_PASS, EVENT_TEST_PENDING } = Mocha.Runner.constants;
const SLOWEST = 5;
const SLOW_MS = 1000;

/** The interval between progress lines. */
const PROGRESS_MS = 20_000;

/** A short report: progress, failures, each file's CPU time, the rows of the AIS tables and the slowest tests. `--reporter spec` lists every test. */
class Reporter extends Mocha.reporters.Base {
  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions) {
    super(runner, options);
    const began = performance.now();
    let reportedAt = began;
    const progress = (test: Mocha.Test): void => {
      if (performance.now() - reportedAt < PROGRESS_MS) return;
      reportedAt = performance.now();
      const seconds = ((reportedAt - began) / 1000).toFixed(0).padStart(5);
      console.log(
        `${seconds} s  ${this.stats.passes} passed, ${this.stats.failures} failed; ${relative('.', test.file ?? '')}`,
      );
    };
    const rows = new RowReport();
    const times = new FileTimes();
    runner.on(EVENT_HOOK_END, (hook) => times.add(hook));
    const passed: Mocha.Test[] = [];
    runner.on(EVENT_TEST_PASS, (test) => {
      passed.push(test);
      progress(test);
      rows.add(test.file!, test.title, true);
    });
    runner.on(EVENT_TEST_FAIL, (test, error: Error & { actual?: unknown }) => {
      // The full report comes at the end, which an interrupted run does not reach.
      console.log(`FAILED: ${test.titlePath().join(' › ')}: ${String(error.message).slice(0, 500)}`);
      // Chai's message abbreviates a list of violations to "[ Array(1) ]". Mocha has turned the whole value into text.
      if (typeof error.actual === 'string') console.log(`  actual: ${abridged(error.actual)}`);
      rows.add(test.file ?? '', test.title, false);
    });
    // The title of a skipped suite says what it needs.
    const skipped = new Set<string>();
    runner.on(EVENT_TEST_PENDING, (test) =>
      skipped.add(/.*\(skipped: .*?\)+/.exec(test.fullTitle())?.[0] ?? test.fullTitle()),
    );
    const incomplete = new Set<string>();
    runner.on(EVENT_TEST_PENDING, (test) => incomplete.add(relative('.', test.file!)));
    runner.on(EVENT_RUN_END, () => {
      console.log(`${times}\n`);
      if (LONG) for (const title of skipped) console.log(`SKIPPED: ${title}`);
      // .ci/run reads these lines, and repeats the files as root.
      for (const file of incomplete) console.log(`Skipped tests in ${file}`);
      if (rows.ran) console.log(`${rows}\n`);
      const slow = passed.filter(({ duration }) => duration! >= SLOW_MS);
      const slowest = slow.sort((a, b) => b.duration! - a.duration!).slice(0, SLOWEST);
      if (slowest.length > 0) console.log('The slowest tests:');
      for (const test of slowest)
        console.log(`${(test.duration! / 1000).toFixed(1).padStart(7)} s  ${test.titlePath().join(' › ')}`);
      // Last, so that the end of a log has the failures.
      this.epilogue();
      if (this.stats.pending > 0 && !LONG)
        console.log(
          'Tests that need root or other programs, and the slowest suites, were left out: .ci/run runs them all.',
        );
    });
  }
}

// By a name, because Mocha would load a file with `require`, which knows no TypeScript.
Object.assign(Mocha.reporters, { project: Reporter });

/** Keeps both ends: a list begins with the first violation, and a daemon's log ends with the cause. */
function abridged(text: string): string {
  return text.length <= 5000 ? text : `${text.slice(0, 1000)}\n[…]\n${text.slice(-4000)}`;
}
