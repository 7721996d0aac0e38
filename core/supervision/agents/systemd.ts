import { OcfCode } from './agent.js';
import type { ResourceAction } from './agent.js';
import type { Inspection } from './inspections.js';
import { fromActiveState } from './results.js';
import { SETTLE_MS, reasonIn, repeated } from './steps.js';
import type { Outcome, Step, Steps } from './steps.js';

const PROPERTIES = [
  ...['LoadState', 'ActiveState', 'SubState', 'Result', 'MainPID', 'ControlGroup', 'Job', 'ConsistsOf'],
  ...['Restart', 'RemainAfterExit', 'ExecStop', 'ExecStopPost', 'ExecMainCode', 'ExecMainStatus'],
] as const;
const NO_SYSTEMD = 'not been booted with systemd';
/** CLD_EXITED. */
const HAS_EXITED = '1';

type Properties = Readonly<Record<(typeof PROPERTIES)[number], string>>;

interface Report {
  readonly state: Outcome;
  /** Missing if systemd did not answer. */
  readonly properties?: Properties;
}

/** The unit's state decides each result, and not the exit code of systemctl: a job can succeed while its program fails. */
export function* systemdSteps(unit: string, { action, intervalMs, timeoutMs }: ResourceAction): Steps {
  if (action === 'monitor') {
    const patienceMs = intervalMs ? timeoutMs / 2 : 0;
    return (yield* repeated(
      () => query(unit),
      (report) => !isRestarting(report),
      patienceMs,
    )).state;
  }
  if (action === 'stop') return yield* stop(unit, Math.min(SETTLE_MS, timeoutMs / 2));
  if (action !== 'start' && action !== 'reload')
    return { code: OcfCode.Unimplemented, outcome: 'is not an action of a systemd unit' };
  let job = yield systemctl(unit, action);
  if (action === 'start' && job.exitCode !== 0 && (yield* query(unit)).properties?.Result === 'start-limit-hit') {
    // The cluster has restart limits of its own.
    yield systemctl(unit, 'reset-failed');
    job = yield systemctl(unit, action);
  }
  const { state } = yield* query(unit);
  if (state.code === OcfCode.Success && job.exitCode === 0) return { ...state, outcome: 'succeeded' };
  if (state.code === OcfCode.NotInstalled) return state;
  return failure(unit, job.exitCode === 0 ? `: it ${state.outcome}` : reasonIn(job.output));
}

/** For the guard, which can only log: `systemctl stop` exits with 0 after a stop that has failed. */
export function unitInspection(unit: string): Inspection {
  const script = `state=$(systemctl show --property=ControlGroup,Result -- "$unit") &&
! echo "$state" | grep -q -e ^ControlGroup=/ -e ^Result=exit-code`;
  return { script, variables: { unit } };
}

/** A stop job replaces a start job that is still queued or running. */
function* stop(top: string, patienceMs: number): Steps {
  const isGone = ({ state }: Report): boolean =>
    state.code === OcfCode.NotRunning || state.code === OcfCode.NotInstalled;
  const units = new Set([top]);
  for (const unit of units) {
    const job = yield systemctl(unit, 'stop');
    const report = yield* repeated(
      () => query(unit),
      (one) => isGone(one) || !one.properties?.ControlGroup,
      patienceMs,
    );
    const { state, properties } = report;
    if (!isGone(report)) {
      const reason = job.exitCode === 0 ? `: it ${state.outcome}` : reasonIn(job.output);
      return { ...failure(unit, reason), ...(properties && { remains: 'found' }) };
    }
    // systemd stops the units with PartOf= too, but systemctl does not wait for them. Debian's postgresql.service has nothing else.
    for (const part of properties?.ConsistsOf.match(/\S+/g) ?? [])
      units.add(part.replace(/^"|"$/g, '').replaceAll('\\\\', '\\'));
  }
  return { code: OcfCode.Success, outcome: 'succeeded' };
}

function* query(unit: string): Steps<Report> {
  const words = ['show', `--property=${PROPERTIES.join()}`, '--', unit];
  const { exitCode, output } = yield { program: 'systemctl', arguments: words, isQuery: true };
  if (exitCode !== 0) {
    const code = output.includes(NO_SYSTEMD) ? OcfCode.NotInstalled : OcfCode.Error;
    return { state: { code, outcome: `could not query systemd${reasonIn(output)}` } };
  }
  const valueOf = (name: string): string => output.match(new RegExp(`(?<=^${name}=).*`, 'gm'))?.join('\n') ?? '';
  const properties = Object.fromEntries(PROPERTIES.map((name) => [name, valueOf(name)])) as Properties;
  return { state: stateOf(unit, properties), properties };
}

function stateOf(unit: string, properties: Properties): Outcome {
  const { ActiveState, SubState, Result, LoadState, MainPID } = properties;
  const outcome = `found the unit ${ActiveState} (${ActiveState === 'failed' ? Result : SubState})`;
  const state = { ...fromActiveState(ActiveState), outcome };
  if (state.code === OcfCode.Success) return { ...state, ...(Number(MainPID) > 0 && { pid: Number(MainPID) }) };
  if (state.code !== OcfCode.NotRunning) return state;
  const remains = remainsOf(unit, properties);
  if (remains !== undefined) return { code: OcfCode.Error, remains: 'found', outcome: `${outcome}, ${remains}` };
  if (LoadState === 'loaded') return state;
  return {
    code: OcfCode.NotInstalled,
    outcome: `cannot load the unit (${LoadState}); install or unmask it on this node`,
  };
}

/** Of a unit that is inactive or has failed. */
function remainsOf(unit: string, properties: Properties): string | undefined {
  // systemd keeps a unit's control group only while that has processes.
  if (properties.ControlGroup !== '') return `with processes left: end them with systemctl kill -s KILL ${unit}`;
  if (Number(properties.Job) > 0) return 'with a job pending';
  if (hasFailedToStop(properties))
    return `and its ExecStop has not succeeded: undo its start by hand, and run systemctl reset-failed ${unit}`;
  return undefined;
}

/** Only a unit that stays active without processes depends on ExecStop. In others it often fails because the program has died. */
function hasFailedToStop(properties: Properties): boolean {
  const { ActiveState, Result, RemainAfterExit, ExecStop, ExecStopPost, ExecMainCode, ExecMainStatus } = properties;
  if (ActiveState !== 'failed' || Result === 'start-limit-hit' || RemainAfterExit !== 'yes') return false;
  if (/ignore_errors=no .* code=(killed|dumped|exited ; status=[1-9])/.test(ExecStop)) return true;
  // daemon-reload discards the results of commands, except that of the main process.
  return ExecStop + ExecStopPost !== '' && ExecMainCode === HAS_EXITED && ExecMainStatus === '0';
}

/** systemd is repairing the unit, as its Restart= asks. */
function isRestarting({ properties }: Report): boolean {
  return (
    properties !== undefined &&
    properties.ActiveState.endsWith('activating') &&
    !['', 'no'].includes(properties.Restart)
  );
}

function failure(unit: string, reason: string): Outcome {
  return { code: OcfCode.Error, outcome: `failed${reason.replace(/\.$/, '')}. See journalctl -u ${unit}` };
}

function systemctl(unit: string, command: string): Step {
  return { program: 'systemctl', arguments: [command, '--no-ask-password', '--', unit] };
}
