import { generatePlan, type PlanOptions } from '../../support/sim/generate.js';
import type { Plan } from '../../support/sim/plan.js';
import { runPlan } from '../../support/sim/run.js';
import type { ServiceRunResult } from './cluster-run.js';

/** Steps per node after which a run is cut off: ten times those of a busy run. */
const MAX_STEPS = 500_000;

/** The simulator's random runs as a scenario. `change` adds the conditions that a particular bug needs to take effect. */
export function ringRun(options?: PlanOptions, change = (plan: Plan) => plan) {
  return (seed: number): Promise<ServiceRunResult> =>
    runPlan(change(generatePlan(seed, options)), { maxSteps: MAX_STEPS });
}
