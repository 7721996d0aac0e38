import { Random } from '../../../../../core/sdk/testing/random.js';
import { QUICK_RING, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { RingsRun, SLOW_BACKBONE, nodeIdsOf } from './rings-run.js';

const STEPS = 8;

/**
 * Wide groups under random faults. Even seeds have one fault at a time, of those that nobody may notice. Odd seeds have any faults on
 * all networks at once. On a backbone with a delay, more messages are on their way at each fault.
 */
export function runRings(seed: number): Promise<ServiceRunResult> {
  const random = new Random(seed, 'rings');
  const sizes = Array.from({ length: random.between(2, 4) }, () => random.between(2, 4));
  // Without a third candidate, a ring depends on the gateway that returns.
  const count = random.pick([2, 4]);
  const candidates = sizes.flatMap((size, ring) => nodeIdsOf(ring, Math.min(size, count)));
  return new RingsRun(seed, sizes, { candidates, backboneLatencyMs: random.pick([0.2, 3]) }).play(async (run) => {
    for (let step = 0; step < STEPS; step++) await (seed % 2 === 0 ? run.hiddenFault() : run.anyFault());
  });
}

/**
 * One fault of several gateways at once, while many batches are on their way. With odd seeds the backbone loses packets too. Two seeds
 * in eight have a sequence of faults that chance rarely produces.
 */
export function runBusyRings(seed: number): Promise<ServiceRunResult> {
  const merges = seed % 8 === 4;
  const run = new RingsRun(seed, [3, 3, 3], {
    backboneParameters: merges ? SLOW_BACKBONE : QUICK_RING,
    backboneLatencyMs: 3,
    candidates: [1, 2, 101, 102, 201, 202],
  });
  run.groups = ['wide-a'];
  run.intervalMs = 300;
  if (seed % 8 === 2) return run.play(() => run.loseAllWhoDelivered());
  if (merges) return run.play(() => run.mergeBeforeAdmission());
  return run.play(() => run.faultUnderLoad(seed % 2 === 1));
}

/**
 * Two rings lose a gateway each at once. With odd seeds a lossy partition splits all networks, and the order must hold. With even seeds
 * the gateways are killed, and nobody else may leave.
 */
export function runGatewayPairs(seed: number): Promise<ServiceRunResult> {
  const isInterleaved = seed % 4 === 3;
  const [ring1, ring2] = isInterleaved
    ? [
        [1, 4, 5],
        [2, 3, 6],
      ]
    : [
        [1, 2, 5],
        [3, 4, 6],
      ];
  const run = new RingsRun(seed, [], { rings: { ring1, ring2 }, backboneLatencyMs: 3, candidates: [1, 2, 3, 4] });
  run.groups = ['wide-a'];
  run.intervalMs = 300;
  // A safe message would keep the forwarders from delivering.
  if (seed % 2 === 1) run.safeShare = 0;
  return run.play(() => (seed % 2 === 1 ? run.splitBetweenGateways(isInterleaved) : run.killGatewayOfEachRing()));
}

/** The backbone splits under load, and merges before its sides have exchanged their states. With odd seeds a whole ring is cut off. */
export function runBriefSplit(seed: number): Promise<ServiceRunResult> {
  const run = new RingsRun(seed, [3, 3, 3], { backboneLatencyMs: 3, candidates: [1, 2, 101, 102, 201, 202] });
  run.groups = ['wide-a'];
  run.intervalMs = 300;
  return run.play(() => run.splitBriefly(seed % 2 === 1));
}

/** The same with two whole rings on each side, so that the smaller side has rings that must stay together too. */
export function runBriefHalves(seed: number): Promise<ServiceRunResult> {
  const run = new RingsRun(seed, [2, 2, 2, 3], { backboneLatencyMs: 3 });
  run.groups = ['wide-a'];
  run.intervalMs = 300;
  return run.play(() => run.splitBriefly(true, 2));
}

/** A gateway becomes active while its ring is ahead of its log. The ring must go on, and nobody may leave. */
export function runLateGateway(seed: number): Promise<ServiceRunResult> {
  const run = new RingsRun(seed, [3, 3], { backboneLatencyMs: 3, candidates: [1, 2, 101, 102] });
  run.groups = ['wide-a'];
  return run.play(() => run.restartWithLoss(2));
}
