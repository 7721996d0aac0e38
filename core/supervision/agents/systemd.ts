import { OcfCode } from './agent.js';
import { reasonIn } from './steps.js';
import type { Step, Steps } from './steps.js';

const PROPERTIES = 'LoadState,ActiveState,SubState,Result,MainPID';
const NO_SYSTEMD = 'not been booted with systemd';

/** The unit's state decides each result, and not the exit code of systemctl: a start job can succeed while its program fails. */
export function* systemdSteps(unit: string, action: string): Steps {
  if (action === 'monitor') return yield* monitor(unit);
  if (!['start', 'stop', 'reload'].includes(action))
    return { code: OcfCode.Unimplemented, outcome: 'is not an action of a systemd unit' };
  let job = yield systemctl(unit, action);
  if (action === 'start' && job.exitCode !== 0 && (yield show(unit)).output.includes('Result=start-limit-hit')) {
    // The cluster has restart limits of its own.
    yield systemctl(unit, 'reset-failed');
    job = yield systemctl(unit, action);
  }
  const state = yield* monitor(unit);
  const isDone =
    action === 'stop'
      ? state.code === OcfCode.NotRunning || state.code === OcfCode.NotInstalled
      : state.code === OcfCode.Success && job.exitCode === 0;
  if (isDone) return { ...state, code: OcfCode.Success, outcome: 'succeeded' };
  if (state.code === OcfCode.NotInstalled) return state;
  const reason = job.exitCode === 0 ? `: it ${state.outcome}` : reasonIn(job.output);
  return { code: OcfCode.Error, outcome: `failed${reason.replace(/\.$/, '')}. See journalctl -u ${unit}` };
}

function* monitor(unit: string): Steps {
  const { exitCode, output } = yield show(unit);
  if (exitCode !== 0) {
    const code = output.includes(NO_SYSTEMD) ? OcfCode.NotInstalled : OcfCode.Error;
    return { code, outcome: `could not query systemd${reasonIn(output)}` };
  }
  const property = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(output)?.[1] ?? '';
  const state = property('ActiveState');
  const outcome = `found the unit ${state} (${property(state === 'failed' ? 'Result' : 'SubState')})`;
  if (['active', 'reloading', 'refreshing'].includes(state)) {
    const pid = Number(property('MainPID'));
    return { code: OcfCode.Success, outcome, ...(pid > 0 && { pid }) };
  }
  // A unit that is starting or stopping may have processes, so it does not count as stopped.
  if (state !== 'inactive' && state !== 'failed') return { code: OcfCode.Error, outcome };
  const load = property('LoadState');
  if (load === 'loaded') return { code: OcfCode.NotRunning, outcome };
  return { code: OcfCode.NotInstalled, outcome: `cannot load the unit (${load}); install or unmask it on this node` };
}

function show(unit: string): Step {
  return { program: 'systemctl', arguments: ['show', `--property=${PROPERTIES}`, '--', unit], isQuery: true };
}

function systemctl(unit: string, command: string): Step {
  return { program: 'systemctl', arguments: [command, '--no-ask-password', '--', unit] };
}
