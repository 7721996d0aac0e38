import { GCProfiler, type GCProfilerResult } from 'node:v8';
import { expect } from 'chai';
import { D, TmrProgram } from './cluster.js';

type Spaces = GCProfilerResult['statistics'][number]['beforeGC'];

const oldBytes = ({ heapSpaceStatistics }: Spaces): number =>
  heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')!.spaceUsedSize;

describe('cancelled timers', () => {
  it('leave hardly anything for a full garbage collection, also in a program that has many lasting ones', async () => {
    const program = await TmrProgram.of();
    const [hour, rounds, timers] = [D(3_600_000), 3000, 100];
    // V8 learns from these that the library's literals live long, and allocates later ones in the old space.
    for (let i = 0; i < 200_000; i++) program.start(hour);
    const churn = (): void => {
      for (let round = 0; round < rounds; round++)
        for (const id of Array.from({ length: timers }, () => program.start(hour))) program.tmr.timerCancel(id);
    };
    churn();
    const profiler = new GCProfiler();
    profiler.start();
    churn();
    const { statistics } = profiler.stop();
    const growths = statistics.slice(1).map(({ afterGC }, at) => oldBytes(afterGC) - oldBytes(statistics[at]!.afterGC));
    expect(growths).to.have.length.above(1);
    const promoted = growths.reduce((sum, bytes) => sum + Math.max(0, bytes), 0);
    expect(promoted / (rounds * timers), 'bytes for each timer').to.be.below(100);
  });
});
