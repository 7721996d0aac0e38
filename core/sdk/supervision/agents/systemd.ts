import { OcfCode, type ResourceAction } from './agent.js';
import type { Inspection } from './inspections.js';
import { isOrderingUnit, orderAtShutdown, stopAheadOfQueue } from './shutdown-order.js';
import { SETTLE_MS, reasonIn, repeated, type Outcome, type Steps } from './steps.js';
import {
  hasJob,
  isGone,
  isRestarting,
  outcomeAsPart,
  query,
  queryFrom,
  systemctl,
  unitsIn,
  type Report,
} from './unit-state.js';

/** A unit, followed by its parts. */
type Group = readonly Report[];

/** The unit's state decides each result, and not the exit code of systemctl: a job can succeed while its program fails. */
export function* systemdSteps(unit: string, { action, intervalMs, timeoutMs }: ResourceAction): Steps {
  if (action === 'monitor') {
    const patienceMs = intervalMs ? timeoutMs / 2 : 0;
    const group = yield* repeated(
      () => queryGroup(unit),
      (one) => !neededIn(one).some(isRestarting),
      patienceMs,
    );
    // The unit may have been adopted, or started by hand. A probe changes nothing.
    if (intervalMs) yield* orderAtShutdown(group);
    return stateOf(group);
  }
  if (action === 'stop') return yield* stop(unit, Math.min(SETTLE_MS, timeoutMs / 2));
  if (action !== 'start' && action !== 'reload')
    return { code: OcfCode.Unimplemented, outcome: 'is not an action of a systemd unit' };
  let job = yield systemctl(unit, action);
  if (action === 'start' && job.exitCode !== 0 && (yield* resetStartLimits(yield* queryGroup(unit))))
    job = yield systemctl(unit, action);
  // systemctl neither waits for all parts, nor reports their failure.
  const settled = () =>
    repeated(
      () => queryGroup(unit),
      (one) => !neededIn(one).slice(1).some(hasJob),
      timeoutMs,
    );
  let group = yield* settled();
  if (action === 'start' && (yield* resetStartLimits(group.slice(1)))) {
    job = yield systemctl(unit, action);
    group = yield* settled();
  }
  yield* orderAtShutdown(group);
  const state = stateOf(group);
  if (state.code === OcfCode.Success && job.exitCode === 0) return { ...state, outcome: 'succeeded' };
  if (state.code === OcfCode.NotInstalled) return state;
  return failure(brokenIn(group)?.unit ?? unit, job.exitCode === 0 ? `: it ${state.outcome}` : reasonIn(job.output));
}

/** The cluster has restart limits of its own. Returns whether a unit had reached systemd's. */
function* resetStartLimits(reports: readonly Report[]): Steps<boolean> {
  const limited = reports.filter(({ properties }) => properties?.Result === 'start-limit-hit');
  for (const { unit } of limited) yield systemctl(unit, 'reset-failed');
  return limited.length > 0;
}

/** For the guard, which can only log: `systemctl stop` exits with 0 after a stop that has failed. */
export function unitInspection(unit: string): Inspection {
  const script = `state=$(systemctl show --property=ControlGroup,Result -- "$unit") &&
! echo "$state" | grep -q -e ^ControlGroup=/ -e ^Result=exit-code`;
  return { script, variables: { unit } };
}

/** A stop job replaces a start job that is still queued or running. */
function* stop(top: string, patienceMs: number): Steps {
  const units = new Set([top]);
  const isSettled = (one: Report): boolean => isGone(one) || !one.properties?.ControlGroup;
  for (const unit of units) {
    let job = yield systemctl(unit, 'stop', '--no-block');
    let report = yield* query(unit);
    if (hasJob(report) || !isSettled(report)) {
      job = (yield* stopAheadOfQueue(report)) ?? (yield systemctl(unit, 'stop'));
      report = yield* repeated(() => query(unit), isSettled, patienceMs);
    }
    const { state, properties } = report;
    if (!isGone(report)) {
      const reason = job.exitCode === 0 ? `: it ${state.outcome}` : reasonIn(job.output);
      return { ...failure(unit, reason), ...(properties && { remains: 'found' }) };
    }
    // systemd stops the parts too, but systemctl does not wait for them.
    for (const part of partsOf(report)) units.add(part);
  }
  return { code: OcfCode.Success, outcome: 'succeeded' };
}

/** The units that stop with this one. Debian's postgresql.service has nothing else. */
function partsOf(report: Report): string[] {
  const bound = unitsIn(report, 'BoundBy').filter((unit) => startedBy(report).includes(unit));
  return [...unitsIn(report, 'ConsistsOf'), ...bound].filter((unit) => !isOrderingUnit(unit));
}

function startedBy(report: Report): string[] {
  return unitsIn(report, 'Wants', 'Requires', 'BindsTo');
}

function* queryGroup(unit: string): Steps<Group> {
  return yield* queryFrom(yield* query(unit), partsOf);
}

/** The unit, and the parts that it starts. A unit with a program of its own can serve without its parts. */
function neededIn(group: Group): Report[] {
  const needed = new Set(group.slice(0, 1));
  const { code, pid } = group[0]!.state;
  if (code === OcfCode.Success && pid === undefined)
    for (const report of needed) for (const part of group) if (startedBy(report).includes(part.unit)) needed.add(part);
  return [...needed];
}

function brokenIn(group: Group): Report | undefined {
  return neededIn(group).find((one, at) => one.state.code !== OcfCode.Success && (at === 0 || !mayBeIdle(one)));
}

/** It does a single job, starts on demand, or was skipped by a condition. */
function mayBeIdle({ properties }: Report): boolean {
  if (properties === undefined || properties.ActiveState === 'failed') return false;
  const { Type, RemainAfterExit, TriggeredBy, ConditionResult, ConditionTimestampMonotonic, Result } = properties;
  const isSkipped =
    (ConditionResult === 'no' && Number(ConditionTimestampMonotonic) > 0) || Result === 'exec-condition';
  return (Type === 'oneshot' && RemainAfterExit !== 'yes') || TriggeredBy !== '' || isSkipped;
}

function stateOf(group: Group): Outcome {
  const top = group[0]!;
  const odd = isGone(top) ? group.find((one) => !isGone(one)) : brokenIn(group);
  if (odd === undefined || odd === top) {
    const pid = neededIn(group)
      .map(({ state }) => state.pid)
      .find(Boolean);
    return { ...top.state, ...(pid !== undefined && { pid }) };
  }
  const outcome = outcomeAsPart(odd);
  return { code: OcfCode.Error, outcome, ...(odd.properties && { remains: 'found' }) };
}

function failure(unit: string, reason: string): Outcome {
  return { code: OcfCode.Error, outcome: `failed${reason.replace(/\.$/, '')}. See journalctl -u ${unit}` };
}
