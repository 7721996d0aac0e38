import type { ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { Wan } from './wan.js';

const STALLED = 'wide messages have not moved';
const BROKEN = 'the line between ring site0 and ring site1 is broken (gateways 1-3, 1-4, 2-3, 2-4)';

/** Two sites lose each other while both reach a third, which sends nothing. */
export function runBrokenLine(seed: number): ServiceRunResult['violations'] {
  const wan = new Wan({ seed, sites: 3, nodesEach: 2, oneWayMs: 25, localMs: 4 });
  const violations: { property: string; text: string }[] = [];
  const expectAfter = (seconds: number, expected: readonly string[]): void => {
    wan.run(seconds, 4, 100, wan.nodes.slice(0, 4));
    for (const { nodeId, warnings } of wan.views) {
      if (warnings.length !== expected.length || expected.some((text, at) => !warnings[at]!.startsWith(text)))
        violations.push({ property: 'C4', text: `node ${nodeId} warns [${warnings}] instead of [${expected}]` });
    }
  };
  wan.connect();
  expectAfter(1, []);
  const repair = wan.cut([1, 2], [3, 4]);
  expectAfter(6, [STALLED]);
  // Totem may retry at once, before discovery knows the pair.
  wan.run(8, 4, 100);
  wan.events.length = 0;
  expectAfter(6, [BROKEN]);
  expectAfter(20, [BROKEN]);
  for (const text of wan.events.filter((event) => event.includes('node 5: The backbone has')))
    violations.push({ property: 'C5', text });
  repair();
  expectAfter(12, []);
  wan.close();
  return violations;
}
