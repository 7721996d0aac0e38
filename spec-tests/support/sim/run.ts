import type { Severity } from '../../../core/base/logger.js';
import { checkHistory } from './checker/check.js';
import type { Ending, History } from './checker/history.js';
import type { Property, Violation } from './checker/violation.js';
import { failoverProperty } from './failover-properties.js';
import { generatePlan, type PlanOptions } from './generate.js';
import type { Plan } from './plan.js';
import type { FrameTrace } from './frame-trace.js';
import type { SimService } from './services/service-load.js';
import { ringStays } from './one-link.js';
import { Simulation } from './simulation.js';

/** Options of a run besides its plan. */
export interface RunOptions {
  /** Keep every frame, for diagrams. */
  readonly traceFrames?: boolean;
  /** The run is aborted, as a violation, after this many steps per node; 5 million if missing. */
  readonly maxSteps?: number;
  /** Receives the nodes' logs. */
  readonly log?: (at: number, nodeId: number, severity: Severity, subsystem: string, text: string) => void;
  /** Services that the plan may name, besides those that the simulator knows. */
  readonly services?: readonly SimService[];
  /** Further properties. */
  readonly properties?: readonly Property[];
}

/** The result of a run. */
export interface RunResult {
  readonly plan: Plan;
  /** Empty if everything held. */
  readonly violations: readonly Violation[];
  /** Fingerprint of all events: the same for the same plan. */
  readonly digest: string;
  readonly history: History;
  /** Missing if the run was aborted. */
  readonly ending: Ending | undefined;
  readonly frames: readonly FrameTrace[];
  readonly statistics: RunStatistics;
}

export interface RunStatistics {
  readonly steps: number;
  readonly framesSent: number;
  readonly framesLost: Readonly<Record<string, number>>;
  readonly messages: number;
  readonly deliveries: number;
  readonly configurations: number;
  /** The number of events that clients of services received. */
  readonly clientEvents: number;
}

/** Runs the plan of a seed. */
export function runSeed(seed: number, options: PlanOptions & RunOptions = {}): Promise<RunResult> {
  return runPlan(generatePlan(seed, options), options);
}

/** The properties that hold even when bits flip in unauthenticated frames. */
const HOLDS_ALWAYS: ReadonlySet<string> = new Set(['no exception', 'no storm', 'a frame has one owner']);

/** Runs a plan from its beginning to its end and checks what happened. */
export async function runPlan(plan: Plan, options: RunOptions = {}): Promise<RunResult> {
  const simulation = new Simulation(plan, options);
  await simulation.run();
  const { recorder } = simulation;
  const { history } = recorder;
  const ending = simulation.ending;
  const violations = plan.byzantine
    ? recorder.problems.filter(({ property }) => HOLDS_ALWAYS.has(property))
    : [
        ...recorder.problems,
        ...checkHistory(history, ending, [
          ringStays(plan),
          failoverProperty(plan),
          ...simulation.properties,
          ...(options.properties ?? []),
        ]),
      ];
  return {
    plan,
    violations,
    digest: recorder.digest.hex,
    history,
    ending,
    frames: recorder.frames,
    statistics: {
      steps: simulation.scheduler.steps,
      framesSent: recorder.framesSent,
      framesLost: recorder.framesLost,
      messages: history.messages.length,
      deliveries: count(history, 'deliver'),
      clientEvents: recorder.clientEvents,
      configurations: count(history, 'regular'),
    },
  };
}

function count(history: History, kind: string): number {
  let found = 0;
  for (const event of history.events) if (event.kind === kind) found++;
  return found;
}
