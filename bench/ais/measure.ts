import type { LoopbackRing } from './loopback.js';

type Servers = Pick<LoopbackRing, 'processorMicroseconds'>;

export interface Rate {
  readonly count: number;
  readonly perSecond: number;
  /** CPU time per operation, for this process and the daemons together. */
  readonly cpuMicroseconds: number;
}

/** Repeats an operation for some seconds, in concurrent loops. */
export async function rateOfLines(
  ring: Servers,
  lines: readonly (() => Promise<unknown>)[],
  seconds: number,
): Promise<Rate> {
  const since = start(ring);
  const until = performance.now() + 1000 * seconds;
  let done = 0;
  await Promise.all(
    lines.map(async (once) => {
      for (; performance.now() < until; done++) await once();
    }),
  );
  return since(done);
}

function start(ring: Servers): (count: number) => Rate {
  const began = performance.now();
  const used = ring.processorMicroseconds;
  return (count) => ({
    count,
    perSecond: Math.round(count / ((performance.now() - began) / 1000)),
    cpuMicroseconds: Number(((ring.processorMicroseconds - used) / Math.max(1, count)).toFixed(1)),
  });
}
