import { expect } from 'chai';
import type { Entry } from './records.js';
import { oldestFirst, plan, startable, type Job } from './schedule.js';
import { unitsOf } from './units.js';

const EXAMPLES = {
  simulation: ['a.sim.long.ts', ''],
  waiting: ['a.long.ts', ''],
  busy: ['a.long.ts', '// @cpus 1'],
  alone: ['a.long.ts', "describe('@alone'"],
} as const;

function jobsOf(kind: keyof typeof EXAMPLES, count: number): Job[] {
  const [file, text] = EXAMPLES[kind];
  return plan(unitsOf(file, `// @parts ${count}\n${text}`), []);
}

const started = (queue: Job[], running: Job[] = [], cpus = 2): string =>
  startable(queue, running, cpus)
    .map(({ kind }) => kind)
    .join(' ');

describe('the schedule of the long tests', () => {
  it('runs one simulation and two waiting suites per CPU', () => {
    expect(started([...jobsOf('simulation', 9), ...jobsOf('waiting', 9)])).to.equal(
      'simulation simulation waiting waiting waiting waiting',
    );
    expect(started(jobsOf('waiting', 9), jobsOf('busy', 1))).to.equal('waiting waiting');
  });

  it('runs nothing beside a unit that runs alone', () => {
    for (const kind of ['simulation', 'waiting', 'busy', 'alone'] as const) {
      expect(started(jobsOf('alone', 1), jobsOf(kind, 1), 64)).to.equal('');
      expect(started([...jobsOf('alone', 1), ...jobsOf(kind, 1)], [], 64)).to.equal('alone');
    }
  });

  it('runs only simulations beside a unit that reserves all CPUs', () => {
    const running = plan(unitsOf('r.long.ts', '// @cpus 2'), []);
    const queue = [...jobsOf('busy', 1), ...jobsOf('waiting', 1), ...jobsOf('simulation', 1)];
    expect(started(queue, running)).to.equal('simulation');
  });

  it('moves a unit that always skips tests behind the others in a limited run, but not one that fails', () => {
    const results = ['passed', 'INCOMPLETE', 'FAILED'] as const;
    const records = results.map((result): Entry => ({ unit: `${result}.long.ts`, commit: 'c', seed: 1, result }));
    const units = records.flatMap(({ unit }) => unitsOf(unit, ''));
    const order = oldestFirst(plan(units, records), records).map(({ name }) => name);
    expect(order).to.deep.equal(['FAILED.long.ts', 'passed.long.ts', 'INCOMPLETE.long.ts']);
  });

  it('plans from the last pass, and starts a unit that has used more CPUs than there are', () => {
    const pass: Entry = {
      unit: 'b.long.ts',
      commit: 'c',
      seed: 1,
      result: 'passed',
      times: { seconds: 600, cpuSeconds: 1800 },
    };
    const failure: Entry = { ...pass, result: 'FAILED', times: { seconds: 1, cpuSeconds: 1 } };
    const jobs = plan([...unitsOf('a.long.ts', ''), ...unitsOf('b.long.ts', '')], [pass, failure]);
    expect(jobs[0]).to.include({ name: 'b.long.ts', minutes: 10, cpus: 3 });
    expect(startable(jobs, [], 2)).to.deep.equal([jobs[0]]);
  });
});
