import type { LoopbackRing } from './loopback.js';

type Servers = Pick<LoopbackRing, 'processorMicroseconds'>;

export interface Rate {
  readonly count: number;
  readonly perSecond: number;
  /** CPU time per operation, for this process and the daemons together. */
  readonly cpuMicroseconds: number;
}

/** A sender and its counting receivers. */
export interface Load {
  /** Messages received by the slowest receiver. */
  received(): number;
  send(): Promise<unknown>;
  close(): Promise<void>;
}

/** Timeout for the messages that are in flight when sending ends. */
const TIMEOUT_MS = 30_000;

/** Sends for some seconds, at most `ahead` messages ahead of the slowest receiver, then waits until all are received. */
export async function rateOf(ring: LoopbackRing, load: Load, seconds: number, ahead: number): Promise<Rate> {
  const since = start(ring);
  const until = performance.now() + 1000 * seconds;
  let sent = 0;
  let failed: unknown;
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  while (performance.now() < until && failed === undefined) {
    for (; sent - load.received() < ahead; sent++) load.send().catch((thrown: unknown) => (failed ??= thrown));
    await turn();
  }
  for (const deadline = performance.now() + TIMEOUT_MS; load.received() < sent && failed === undefined;) {
    if (performance.now() > deadline)
      throw new Error(`${sent} messages were sent, but the slowest receiver got ${load.received()}`);
    await turn();
  }
  if (failed !== undefined) throw failed;
  return since(sent);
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

/** The median latency, in microseconds, of an operation that is repeated sequentially for some seconds. */
export async function latencyOf(once: () => Promise<unknown>, seconds: number): Promise<number> {
  const times: number[] = [];
  for (const until = performance.now() + 1000 * seconds; performance.now() < until;) {
    const began = performance.now();
    await once();
    times.push(performance.now() - began);
  }
  return Math.round(1000 * times.sort((a, b) => a - b)[times.length >> 1]!);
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
