import { runBrokenLine } from '../../rings/backbone/broken-line.js';
import { runOverload, violationsOf, type Overload } from '../../rings/backbone/overload.js';
import type { ServiceRunResult } from '../../../../system/sim/cluster-run.js';

/** Slow lines, because a run's cost grows with their rate. */
export const OVERLOADS: readonly Overload[] = [
  { sites: 2, megabits: 2, queueMs: 20 },
  { sites: 3, megabits: 2, queueMs: 1000, senders: [5] },
];

/** Overloaded and broken lines between sites. */
export function runLines(seed: number): ServiceRunResult {
  const overload = OVERLOADS[(seed - 1) % (OVERLOADS.length + 1)];
  return { violations: overload === undefined ? runBrokenLine(seed) : violationsOf(runOverload(overload, seed)) };
}
