import { OcfCode } from './agent.js';
import type { ResourceAction } from './agent.js';
import { FOUND, inspectionOf } from './inspections.js';
import type { Inspection } from './inspections.js';
import { hasSucceeded, resourceStateOf } from './results.js';
import { stepsOf } from './scripts.js';
import { SETTLE_MS, reasonIn, repeated } from './steps.js';
import type { Outcome, Steps } from './steps.js';

/** The steps of an action, with those that verify a stop or a probe. `asksAgent`: the agent's `monitor` can confirm a stop. */
export function verifiedStepsOf(call: ResourceAction, asksAgent: boolean): Steps {
  if (call.action === 'stop') return stop(call, asksAgent);
  return call.action === 'monitor' && !call.intervalMs ? probe(call) : stepsOf(call);
}

function* probe(call: ResourceAction): Steps {
  const result = yield* stepsOf(call);
  const inspection = inspectionOf(call);
  if (inspection === undefined || hasSucceeded('monitor', result)) return result;
  return yield* inspect(inspection, result, false);
}

function* stop(call: ResourceAction, asksAgent: boolean): Steps {
  // A program that an unsuccessful start has detached may come up after `stop` has looked for it.
  if (call.outlives === true) yield { endsProcesses: true };
  const result = yield* stepsOf(call);
  const inspection = inspectionOf(call);
  const isStopped = (one: Outcome): boolean => hasSucceeded('stop', one);
  if (inspection !== undefined) {
    if (!isStopped(result)) return yield* inspect(inspection, result, false);
    return yield* repeated(() => inspect(inspection, result, true), isStopped, Math.min(SETTLE_MS, call.timeoutMs / 2));
  }
  if (!isStopped(result) || !asksAgent || call.agent.kind === 'systemd') return result;
  if (call.outlives !== true) yield { endsProcesses: true };
  // Many scripts only send a signal, and return.
  return yield* repeated(() => confirm(call, result), isStopped, call.timeoutMs / 2);
}

/** Returns the agent's result unless the kernel contradicts it. */
function* inspect({ script, variables }: Inspection, result: Outcome, isStopped: boolean): Steps {
  const words = ['-c', script, 'inspection', ...(isStopped ? ['stopped'] : [])];
  const { exitCode, output } = yield { program: '/bin/sh', arguments: words, environment: variables, isQuery: true };
  if (exitCode === FOUND) {
    const outcome = `${result.outcome}, but this node has ${output.trim().split('\n').at(-1)}`;
    return { code: OcfCode.Error, remains: 'found', outcome };
  }
  if (exitCode === 0 || (!isStopped && resourceStateOf(result) !== 'stopped')) return result;
  return { code: OcfCode.Error, outcome: `${result.outcome}, which cannot be verified${reasonIn(output)}` };
}

/** Only "running" contradicts a stop: the checks of many scripts fail in other ways when their program is gone. */
function* confirm(call: ResourceAction, result: Outcome): Steps {
  const state = resourceStateOf(
    yield* stepsOf({ ...call, action: 'monitor', arguments: [], intervalMs: 0, depth: 0 }, true),
  );
  if (!['running', 'degraded', 'partial'].includes(state)) return result;
  return { code: OcfCode.Error, remains: 'found', outcome: `${result.outcome}, but its check still finds it running` };
}
