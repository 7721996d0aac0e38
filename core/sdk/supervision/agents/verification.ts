import { OcfCode, type ResourceAction } from './agent.js';
import type { LastCheck } from './check-history.js';
import { FOUND, inspectionOf, type Inspection } from './inspections.js';
import { hasSucceeded, resourceStateOf } from './results.js';
import { stepsOf } from './scripts.js';
import { unblockStopOf } from './shutdown-order.js';
import { SETTLE_MS, reasonIn, repeated, type Outcome, type Step, type Steps } from './steps.js';

/** The steps of an action, with those that verify a stop or a probe. */
export function verifiedStepsOf(call: ResourceAction, lastCheck: LastCheck | undefined): Steps {
  if (call.action === 'stop') return stop(call, lastCheck);
  return call.action === 'monitor' && !call.intervalMs ? probe(call, lastCheck) : stepsOf(call);
}

function* probe(call: ResourceAction, lastCheck: LastCheck | undefined): Steps {
  const result = yield* stepsOf(call);
  const inspection = inspectionOf(call);
  if (!hasSucceeded('monitor', result)) return inspection ? yield* inspect(inspection, result, false) : result;
  // The Red Hat cluster suite never asks about a resource that it has not started, so nobody has noticed the scripts that always succeed.
  if (call.agent.kind !== 'lsb' && call.dialect !== 'cluster-suite') return result;
  if (inspection === undefined || inspection.isIncomplete === true)
    return lastCheck === undefined ? { ...result, isUnproven: true } : result;
  const { exitCode } = yield stepOf(inspection, false);
  if (exitCode !== 0) return result;
  return { code: OcfCode.NotRunning, remains: 'possible', outcome: 'succeeded, but the kernel lacks the resource' };
}

function* stop(call: ResourceAction, lastCheck: LastCheck | undefined): Steps {
  // A program that an unsuccessful start has detached may come up after `stop` has looked for it.
  if (call.outlives === true) yield { endsProcesses: true };
  yield* unblockStopOf(call.agent);
  const result = yield* stepsOf(call);
  const inspection = inspectionOf(call);
  const isStopped = (one: Outcome): boolean => hasSucceeded('stop', one);
  const patienceMs = call.timeoutMs / 2;
  if (inspection !== undefined) {
    if (!isStopped(result)) return yield* inspect(inspection, result, false);
    const { isIncomplete = false } = inspection;
    // An incomplete inspection gets as long as the check that follows it: vm.sh returns while QEMU is still shutting down.
    const limitMs = isIncomplete ? patienceMs : Math.min(SETTLE_MS, patienceMs);
    const inspected = yield* repeated(() => inspect(inspection, result, true), isStopped, limitMs);
    if (!isIncomplete || !isStopped(inspected)) return inspected;
  }
  if (!isStopped(result) || call.confirmStop === false || call.agent.kind === 'systemd') return result;
  // A check that has just said "not running" is not repeated, so that a recovery takes no longer.
  const asksAgent = lastCheck === 'succeeded' || lastCheck === 'failed';
  if (asksAgent && call.outlives !== true) yield { endsProcesses: true };
  // Many scripts only send a signal, and return.
  const confirmed = asksAgent ? yield* repeated(() => confirm(call, result, lastCheck), isStopped, patienceMs) : result;
  // Agents know their program by its pid file, and overlook the workers of one that has died.
  if (isStopped(confirmed) && call.outlives === true && call.keepsProcesses !== true)
    yield { endsProcesses: true, graceMs: patienceMs };
  return confirmed;
}

function stepOf({ script, variables }: Inspection, isStopped: boolean): Step {
  const words = ['-c', script, 'inspection', ...(isStopped ? ['stopped'] : [])];
  return { program: '/bin/sh', arguments: words, environment: variables, isQuery: true };
}

/** Returns the agent's result unless the kernel contradicts it. */
function* inspect(inspection: Inspection, result: Outcome, isStopped: boolean): Steps {
  const { exitCode, output } = yield stepOf(inspection, isStopped);
  if (exitCode === FOUND) {
    const outcome = `${result.outcome}, but this node has ${output.trim().split('\n').at(-1)}`;
    return { code: OcfCode.Error, remains: 'found', outcome };
  }
  if (exitCode === 0 || (!isStopped && result.code !== OcfCode.NotRunning)) return result;
  return { code: OcfCode.Error, outcome: `${result.outcome}, which cannot be verified${reasonIn(output)}` };
}

function* confirm(call: ResourceAction, result: Outcome, lastCheck: LastCheck): Steps {
  const check = yield* stepsOf({ ...call, action: 'monitor', arguments: [], intervalMs: 0, depth: 0 }, true);
  const state = resourceStateOf(check);
  if (state === 'stopped' || state === 'dead') return result;
  if (state !== 'unknown' && state !== 'refused')
    return {
      code: OcfCode.Error,
      remains: 'found',
      outcome: `${result.outcome}, but its check still finds it running`,
    };
  // An error that has caused this stop says nothing about it, and must not prevent the failover.
  if (lastCheck === 'failed') return result;
  return { code: OcfCode.Error, outcome: `${result.outcome}, which cannot be verified: its check ${check.outcome}` };
}
