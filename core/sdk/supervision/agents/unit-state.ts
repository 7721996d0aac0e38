import { OcfCode } from './agent.js';
import { fromActiveState } from './results.js';
import { reasonIn, type Outcome, type Step, type Steps } from './steps.js';

const PROPERTIES = [
  ...['LoadState', 'ActiveState', 'SubState', 'Result', 'MainPID', 'ControlGroup', 'Job', 'ConsistsOf'],
  ...['Restart', 'RemainAfterExit', 'ExecStop', 'ExecStopPost', 'ExecMainCode', 'ExecMainStatus'],
  ...['Id', 'Type', 'Wants', 'Requires', 'BindsTo', 'RequiredBy', 'BoundBy', 'Before', 'TriggeredBy'],
  ...['ConditionResult', 'ConditionTimestampMonotonic'],
] as const;
const NO_SYSTEMD = 'not been booted with systemd';
/** CLD_EXITED. */
const HAS_EXITED = '1';

type Properties = Readonly<Record<(typeof PROPERTIES)[number], string>>;

export interface Report {
  readonly unit: string;
  readonly state: Outcome;
  /** Missing if systemd did not answer. */
  readonly properties?: Properties;
}

export function* query(unit: string): Steps<Report> {
  const words = ['show', `--property=${PROPERTIES.join()}`, '--', unit];
  const { exitCode, output } = yield { program: 'systemctl', arguments: words, isQuery: true };
  if (exitCode !== 0) {
    const code = output.includes(NO_SYSTEMD) ? OcfCode.NotInstalled : OcfCode.Error;
    return { unit, state: { code, outcome: `could not query systemd${reasonIn(output)}` } };
  }
  const valueOf = (name: string): string => output.match(new RegExp(`(?<=^${name}=).*`, 'gm'))?.join('\n') ?? '';
  const properties = Object.fromEntries(PROPERTIES.map((name) => [name, valueOf(name)])) as Properties;
  return { unit, state: stateOf(unit, properties), properties };
}

/** The text of a unit's state within the result of the unit that it belongs to. */
export function outcomeAsPart({ unit, state, properties }: Report): string {
  return (properties === undefined ? state : stateOf(unit, properties, `its part ${unit}`)).outcome;
}

function stateOf(unit: string, properties: Properties, subject = 'the unit'): Outcome {
  const { ActiveState, SubState, Result, LoadState, MainPID } = properties;
  const outcome = `found ${subject} ${ActiveState} (${ActiveState === 'failed' ? Result : SubState})`;
  const state = { ...fromActiveState(ActiveState), outcome };
  if (state.code === OcfCode.Success) return { ...state, ...(Number(MainPID) > 0 && { pid: Number(MainPID) }) };
  if (state.code !== OcfCode.NotRunning) return state;
  const remains = remainsOf(unit, properties);
  if (remains !== undefined) return { code: OcfCode.Error, remains: 'found', outcome: `${outcome}, ${remains}` };
  if (LoadState === 'loaded') return state;
  return {
    code: OcfCode.NotInstalled,
    outcome: `cannot load ${subject} (${LoadState}); install or unmask it on this node`,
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
export function isRestarting({ properties }: Report): boolean {
  return (
    properties !== undefined &&
    properties.ActiveState.endsWith('activating') &&
    !['', 'no'].includes(properties.Restart)
  );
}

export function isGone({ state }: Report): boolean {
  return state.code === OcfCode.NotRunning || state.code === OcfCode.NotInstalled;
}

export function hasJob({ properties }: Report): boolean {
  return Number(properties?.Job) > 0;
}

/** The units that these dependencies name. */
export function unitsIn({ properties }: Report, ...dependencies: (keyof Properties)[]): string[] {
  return dependencies
    .flatMap((name) => properties?.[name].match(/\S+/g) ?? [])
    .map((unit) => unit.replace(/^"|"$/g, '').replaceAll('\\\\', '\\'));
}

/** `top`, and all units that `next` leads to, directly or not. */
export function* queryFrom(top: Report, next: (report: Report) => string[]): Steps<Report[]> {
  const reports = new Map([[top.properties?.Id || top.unit, top]]);
  for (const report of reports.values())
    for (const unit of next(report)) if (!reports.has(unit)) reports.set(unit, yield* query(unit));
  return [...reports.values()];
}

export function systemctl(unit: string, command: string, ...options: string[]): Step {
  return { program: 'systemctl', arguments: [command, ...options, '--no-ask-password', '--', unit] };
}
