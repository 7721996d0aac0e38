import { OcfCode, type ActionResult } from './agent.js';

/** The state of a resource on this node, according to a `monitor`. */
export type ResourceState =
  | 'running'
  /** It provides its service, and deserves a warning. */
  | 'degraded'
  /** Only this state spares the `stop` of a resource that may have run. */
  | 'stopped'
  /** Its main program does not run, but it may have left something. Many init scripts also say this after a clean stop. */
  | 'dead'
  /** It does not work, and a part of it is certainly here: an address, a mount, a process or a job of systemd. */
  | 'partial'
  /** The agent is missing, or rejects its parameters here. That says nothing about what an earlier start has left. */
  | 'refused'
  | 'unknown';

/** The part of an `ActionResult` that decides its meaning. An undefined code is that of a killed agent. */
export type ResultCode = Pick<ActionResult, 'remains'> & { readonly code: number | undefined };

const OCF_STATES = new Map<number | undefined, ResourceState>([
  [OcfCode.Success, 'running'],
  [OcfCode.InvalidArgument, 'refused'],
  [OcfCode.NotInstalled, 'refused'],
  [OcfCode.NotConfigured, 'refused'],
  [OcfCode.NotRunning, 'stopped'],
  // Chorale promotes nothing, so a promoted resource is not in the state that it was started in.
  [OcfCode.Promoted, 'partial'],
  [OcfCode.FailedPromoted, 'partial'],
  [OcfCode.Degraded, 'degraded'],
  [OcfCode.DegradedPromoted, 'partial'],
]);

type Translation = Pick<ActionResult, 'code' | 'remains'>;

/** By the exit code of an init script's `status`: running, dead with a pid file, dead with a lock file, stopped. */
const LSB_STATUS: readonly Translation[] = [
  { code: OcfCode.Success },
  { code: OcfCode.NotRunning, remains: 'possible' },
  { code: OcfCode.NotRunning, remains: 'possible' },
  { code: OcfCode.NotRunning },
];

const UNIT_STATES = new Map<string, Translation>([
  ['active', { code: OcfCode.Success }],
  ['reloading', { code: OcfCode.Success }],
  ['refreshing', { code: OcfCode.Success }],
  ['activating', { code: OcfCode.Error, remains: 'found' }],
  ['deactivating', { code: OcfCode.Error, remains: 'found' }],
  ['inactive', { code: OcfCode.NotRunning }],
  ['failed', { code: OcfCode.NotRunning }],
]);

export function fromLsbStatus(exitCode: number): Translation {
  return LSB_STATUS[exitCode] ?? { code: OcfCode.Error };
}

/** The Red Hat cluster suite only tells 0 from the rest, so its agents report a stopped resource with OCF's 7, an init script's code, or just 1. */
export function fromSuiteStatus(exitCode: number, output: string): Translation {
  // Its script.sh exits with 1 whatever the init script has returned, so only its message tells an error from a stopped program.
  const returned = /: status of .* failed \(returned (\d+)\)/.exec(output)?.[1];
  if (exitCode === 1 && Number(returned) >= LSB_STATUS.length) return { code: OcfCode.Error };
  return LSB_STATUS[exitCode] ?? { code: exitCode };
}

export function fromActiveState(state: string): Translation {
  return UNIT_STATES.get(state) ?? { code: OcfCode.Error };
}

/** The meaning of a `monitor`. For other actions, `refused` and `partial` tell why they have failed. */
export function resourceStateOf({ code, remains }: ResultCode): ResourceState {
  if (remains !== undefined) return remains === 'found' ? 'partial' : 'dead';
  return OCF_STATES.get(code) ?? 'unknown';
}

/** Whether an action has reached its goal. A `monitor` or `status` has if the resource provides its service. */
export function hasSucceeded(action: string, result: ResultCode): boolean {
  const state = resourceStateOf(result);
  return state === 'running' || state === (action === 'stop' ? 'stopped' : 'degraded');
}
