import { expect } from 'chai';
import { curvePictureOf } from '../../../bench/compare/picture.js';
import { needsWarmUp, stepsOf } from '../../../bench/compare/plan.js';
import type { Measurement } from '../../../bench/compare/results.js';
import { lessDisturbed, needsRepeat, watchStolenTime } from '../../../bench/compare/stolen-time.js';
import { markdownOf } from '../../../bench/compare/table.js';
import { jobsOf, measured, reportWith } from './fixture.js';

describe('the latency at offered loads', () => {
  const jobs = jobsOf('curve');

  it('starts new daemons for each fresh rate', () => {
    const fresh = stepsOf(jobs).filter((step) => step.jobs.some(({ work }) => !needsWarmUp(work)));
    expect(new Set(fresh.map((step) => step.jobs.length))).to.deep.equal(new Set([1]));
  });

  it('is drawn for fresh and for warm daemons', () => {
    const report = reportWith(
      ['curve'],
      jobs.flatMap((job) => measured(job, 'chorale', 'microsecondsP50', 900, 1100)),
    );
    const lines = [...curvePictureOf(report).matchAll(/points="([^"]+)"/g)];
    expect(lines.map(([, points]) => points!.split(' ').length)).to.deep.equal([5, 8]);
    expect(markdownOf(report, 'results.svg')).to.include('(results-curve.svg)');
  });
});

describe('stolen CPU time', () => {
  const attempt = (stolenPercent: number): Measurement => ({
    ring: 'r',
    work: 'w',
    system: 'chorale',
    run: 1,
    stolenPercent,
  });

  it('is a share of the time between two readings', () => {
    const texts = ['cpu  10 0 10 70 0 0 0 10 5 0\ncpu0 1', 'cpu  60 0 30 190 0 0 0 20 55 0\ncpu0 1'];
    expect(watchStolenTime(() => texts.shift()!)()).to.equal(5);
  });

  it('repeats a disturbed step at most twice', () => {
    expect([0, 1, 2].map((repeats) => needsRepeat([attempt(0), attempt(9)], repeats))).to.deep.equal([
      true,
      true,
      false,
    ]);
    expect(needsRepeat([attempt(1)], 0)).to.equal(false);
  });

  it('selects the calmer attempt, but hides no failure', () => {
    expect(lessDisturbed(attempt(9), attempt(1))).to.include({ stolenPercent: 1, repeats: 1 });
    expect(lessDisturbed(attempt(9), attempt(12)).stolenPercent).to.equal(9);
    expect(lessDisturbed({ ...attempt(9), error: 'lost' }, attempt(0)).error).to.equal('lost');
    expect(lessDisturbed(attempt(0), { ...attempt(9), error: 'lost' }).error).to.equal('lost');
  });

  it('is reported above the tables', () => {
    const report = reportWith(['curve'], [attempt(0), { ...attempt(7), repeats: 2 }]);
    expect(markdownOf(report, 'a.svg')).to.include(
      'up to 7 % of the CPU time. Of 2 measurements, 1 had to be repeated, and 1 stayed',
    );
  });
});
