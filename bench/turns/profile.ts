import { Session } from 'node:inspector/promises';
import { performance } from 'node:perf_hooks';

const INTERVAL_US = 4000;
const SHOWN_STACKS = 4;
const SHOWN_FRAMES = 9;

/** Samples this thread. The result names the most frequent stacks between two readings of `performance.now()`, and starts again. */
export async function startProfile(): Promise<(from: number, to: number) => Promise<string[]>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.setSamplingInterval', { interval: INTERVAL_US });
  await session.post('Profiler.start');
  return async (from, to) => {
    const { nodes, samples = [], timeDeltas = [], startTime } = (await session.post('Profiler.stop')).profile;
    const stacks = new Map<number, string[]>();
    for (const { id, callFrame, children = [] } of nodes) {
      const stack = [callFrame.functionName || '?', ...(stacks.get(id) ?? [])].slice(0, SHOWN_FRAMES);
      for (const node of [id, ...children]) stacks.set(node, stack);
    }
    const counts = new Map<number, number>();
    let at = startTime / 1000 - (Number(process.hrtime.bigint()) / 1e6 - performance.now());
    for (const [index, node] of samples.entries()) {
      at += timeDeltas[index]! / 1000;
      if (at >= from && at <= to) counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    await session.post('Profiler.start');
    const frequent = [...counts].sort((a, b) => b[1] - a[1]).slice(0, SHOWN_STACKS);
    return frequent.map(([node, count]) => `${count}× ${stacks.get(node)!.join(' < ')}`);
  };
}
