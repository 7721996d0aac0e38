import { expect } from 'chai';
import { silentLogger } from 'chorale/sdk/engine';
import { Heuristics } from '../../../../plugins/cman/qdisk/engine/heuristics.js';
import { FakeClock } from '../../../support/fake-clock.js';

describe('qdisk: heuristics', () => {
  let clock: FakeClock;
  /** Programs that run. */
  let running: { readonly program: string; readonly end: (isGood: boolean) => void }[];
  const heuristics = (): Heuristics => {
    clock = new FakeClock();
    running = [];
    const times = { intervalMs: 1000, tko: 3, longestMs: 3000 };
    const all = new Heuristics(
      [
        { program: 'gateway', score: 2, ...times },
        { program: 'storage', score: 1, ...times },
      ],
      clock,
      (program, end) => void running.push({ program, end }),
      silentLogger,
    );
    all.start();
    return all;
  };
  /** Ends all that run, and lets the next ones begin. */
  const round = (results: Readonly<Record<string, boolean>>): void => {
    for (const { program, end } of running.splice(0)) end(results[program]!);
    clock.advance(1000);
  };

  it('are worth nothing before they have found all well', () => {
    const all = heuristics();
    expect(all.score).to.deep.equal({ score: 0, max: 3, doubtful: 0 });
    round({ gateway: true, storage: false });
    expect(all.score).to.deep.equal({ score: 2, max: 3, doubtful: 0 });
  });

  it('count until they have failed so many times in a row', () => {
    const all = heuristics();
    round({ gateway: true, storage: true });
    round({ gateway: false, storage: true });
    round({ gateway: false, storage: true });
    expect(all.score.score).to.equal(3);
    round({ gateway: false, storage: true });
    expect(all.score.score).to.equal(1);
    round({ gateway: true, storage: true });
    expect(all.score.score).to.equal(3);
  });

  it('count no more when they take too long, and are not run twice at once', () => {
    const all = heuristics();
    round({ gateway: true, storage: true });
    const late = running.splice(0, 1)[0]!;
    expect(late.program).to.equal('gateway');
    for (let second = 0; second < 5; second++) round({ storage: true });
    expect(all.score.score).to.equal(1);
    expect(running.map(({ program }) => program)).to.deep.equal(['storage']);
    // What it says now is about a time long ago.
    late.end(true);
    expect(all.score.score).to.equal(1);
    clock.advance(1000);
    running.find(({ program }) => program === 'gateway')!.end(true);
    expect(all.score.score).to.equal(3);
  });

  it('are not needed', () => {
    const none = new Heuristics([], new FakeClock(), () => undefined, silentLogger);
    expect(none.score).to.deep.equal({ score: 1, max: 1 });
  });
});
